//! Formats tables as aligned text, for the output of commands.

use crate::output::one_line;

/// Formats rows so that each column is as wide as its longest cell, with two spaces between
/// columns. Every line ends with a line feed.
pub fn columns<const N: usize>(rows: &[[String; N]]) -> String {
    let rows: Vec<[String; N]> =
        rows.iter().map(|row| row.each_ref().map(|cell| one_line(cell))).collect();
    let width = |column: usize| {
        rows.iter().filter_map(|row| row.get(column)).map(|cell| cell.chars().count()).max()
    };
    let widths: Vec<usize> = (0..N).map(|column| width(column).unwrap_or(0)).collect();
    let line = |row: &[String; N]| {
        let cells = row.iter().zip(&widths).map(|(cell, width)| format!("{cell:<width$}"));
        format!("{}\n", cells.collect::<Vec<_>>().join("  ").trim_end())
    };
    rows.iter().map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cells_stand_below_each_other() {
        let rows = [["a", "long", "x"], ["bcd", "", ""]].map(|row| row.map(str::to_owned));
        assert_eq!(columns(&rows), "a    long  x\nbcd\n");
        assert_eq!(columns(&[["a\nb".to_owned()]]), "a\\nb\n");
        assert_eq!(columns::<2>(&[]), "");
    }
}
