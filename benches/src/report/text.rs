//! Numbers and tables as plain text.

/// A whole number with commas: `1,234,567`.
#[must_use]
pub fn whole(number: f64) -> String {
    if !number.is_finite() {
        return "–".to_owned();
    }
    let digits = format!("{:.0}", number.abs());
    let mut text = String::from(if number <= -0.5 { "-" } else { "" });
    for (index, digit) in digits.chars().rev().enumerate().collect::<Vec<_>>().into_iter().rev() {
        text.push(digit);
        if index > 0 && index.is_multiple_of(3) {
            text.push(',');
        }
    }
    text
}

/// A count with commas.
#[must_use]
pub fn count(number: u64) -> String {
    whole(number as f64)
}

/// Three significant digits and commas: `12,346`, `123`, `12.3`, `1.23`, `0.0123`.
#[must_use]
pub fn figure(number: f64) -> String {
    let size = number.abs();
    if !size.is_finite() || size >= 99.95 {
        return whole(number);
    }
    let digits = if size >= 9.995 {
        1
    } else if size >= 0.9995 || size == 0.0 {
        2
    } else if size >= 0.09995 {
        3
    } else {
        4
    };
    format!("{number:.digits$}")
}

/// Bytes as `12.3 MiB`.
#[must_use]
pub fn mebibytes(bytes: u64) -> String {
    format!("{} MiB", figure(bytes as f64 / f64::from(1 << 20)))
}

/// `12.3 %`.
#[must_use]
pub fn percent(share: f64) -> String {
    format!("{:.1} %", share * 100.0)
}

/// `number` by `format`, or a dash.
pub fn or_dash<T>(number: Option<T>, format: impl Fn(T) -> String) -> String {
    number.map_or_else(|| "–".to_owned(), format)
}

/// Rows below a head; the first column is text, the others are numbers unless said otherwise.
#[derive(Clone, Debug, Default)]
pub struct Table {
    rows: Vec<Vec<String>>,
    head: bool,
    words: bool,
}

impl Table {
    /// With this head; no head if it is empty.
    #[must_use]
    pub fn new(head: &[&str]) -> Self {
        let head: Vec<String> = head.iter().map(|&title| title.to_owned()).collect();
        let there = !head.is_empty();
        Self { rows: if there { vec![head] } else { Vec::new() }, head: there, words: false }
    }

    /// All columns are text, so all begin at the left.
    #[must_use]
    pub fn of_words(mut self) -> Self {
        self.words = true;
        self
    }

    /// Adds a row.
    pub fn row<S: Into<String>>(&mut self, cells: impl IntoIterator<Item = S>) {
        self.rows.push(cells.into_iter().map(Into::into).collect());
    }

    /// The rows, head first.
    #[must_use]
    pub fn rows(&self) -> &[Vec<String>] {
        &self.rows
    }

    /// Whether the first row is a head.
    #[must_use]
    pub fn has_head(&self) -> bool {
        self.head
    }

    /// Whether all columns are text.
    #[must_use]
    pub fn is_words(&self) -> bool {
        self.words
    }

    /// Lines with aligned columns.
    #[must_use]
    pub fn text(&self) -> String {
        let mut text = String::new();
        for row in &self.rows {
            let mut line = String::new();
            for (column, cell) in row.iter().enumerate() {
                let pad = " ".repeat(self.width(column).saturating_sub(cell.chars().count()));
                let gap = if column == 0 { "" } else { "  " };
                line += &if column == 0 || self.words {
                    format!("{gap}{cell}{pad}")
                } else {
                    format!("{gap}{pad}{cell}")
                };
            }
            text.push_str(line.trim_end());
            text.push('\n');
        }
        text
    }

    /// The same in Markdown, for a table with a head.
    #[must_use]
    pub fn markdown(&self) -> String {
        let line = |row: &Vec<String>| {
            let cells = row
                .iter()
                .enumerate()
                .map(|(column, cell)| format!("{cell:0$}", self.width(column)));
            format!("| {} |\n", cells.collect::<Vec<_>>().join(" | "))
        };
        let Some((head, rows)) = self.rows.split_first() else { return String::new() };
        [head, &vec!["---".to_owned(); head.len()]].into_iter().chain(rows).map(line).collect()
    }

    fn width(&self, column: usize) -> usize {
        self.rows.iter().filter_map(|row| Some(row.get(column)?.chars().count())).max().unwrap_or(0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whole_numbers_have_commas() {
        let cases = [
            (0.0, "0"),
            (999.4, "999"),
            (1000.0, "1,000"),
            (1_234_567.0, "1,234,567"),
            (-12.0, "-12"),
        ];
        for (number, text) in cases {
            assert_eq!(whole(number), text);
        }
        assert_eq!(whole(f64::NAN), "–");
    }

    #[test]
    fn figures_have_three_digits() {
        let cases = [
            (12_345.6, "12,346"),
            (123.4, "123"),
            (99.96, "100"),
            (12.34, "12.3"),
            (1.234, "1.23"),
            (0.0, "0.00"),
            (0.1234, "0.123"),
            (0.0123, "0.0123"),
            (-3.0, "-3.00"),
            (f64::INFINITY, "–"),
        ];
        for (number, text) in cases {
            assert_eq!(figure(number), text);
        }
    }

    #[test]
    fn columns_stand_below_one_another() {
        let mut table = Table::new(&["µs", "p50"]);
        table.row(["certified", "1.5"]);
        assert_eq!(table.text(), "µs         p50\ncertified  1.5\n");
        assert_eq!(table.of_words().text(), "µs         p50\ncertified  1.5\n");
    }
}
