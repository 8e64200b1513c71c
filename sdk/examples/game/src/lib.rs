//! Territory: everybody plays on one board at the same time, without turns.

use smt_object::*;

const SIDE: usize = 16;
const PLAYERS_MAX: usize = 16;
const ROUND_MS: u64 = 120_000;
/// Between two claims of a player.
const PAUSE_MS: u64 = 250;

/// Who holds most cells after two minutes wins. You can claim a free cell if one of the eight cells around it is yours, and another
/// player's cell if three are.
#[shared_object]
pub struct Game {
    cells: Vec<u8>,
    players: Vec<Player>,
    end: u64,
}

#[derive(Data, Clone)]
pub struct Player {
    pub address: Address,
    pub name: String,
    /// When the player claimed a cell last, in milliseconds since 1970.
    pub claimed: u64,
}

#[derive(Data)]
pub struct Board {
    /// Row by row, 16 in a row: the number of the player who holds the cell, 0 if it is free.
    pub cells: Vec<u8>,
    /// The first has number 1.
    pub players: Vec<Player>,
    /// When the round ends, in milliseconds since 1970.
    pub end: u64,
}

#[shared_object]
impl Game {
    #[getter(1)]
    pub fn board(&self) -> Board {
        Board { cells: self.cells.clone(), players: self.players.clone(), end: self.end }
    }

    /// Gives you a first cell, or another when you have lost all, and returns your number. After the end of a round, this begins the next.
    #[mutator(2)]
    pub fn join(&mut self, name: String) -> Result<u8> {
        ensure!((1..=20).contains(&name.len()), "bad_name", "a name has 1 to 20 bytes");
        if now() >= self.end {
            *self = Game { cells: vec![0; SIDE * SIDE], players: Vec::new(), end: now() + ROUND_MS };
        }
        if self.number().is_err() {
            ensure!(self.players.len() < PLAYERS_MAX, "full", "{PLAYERS_MAX} are playing already");
            self.players.push(Player { address: caller(), name, claimed: 0 });
        }
        let number = self.number()?;
        ensure!(!self.cells.contains(&number), "joined", "you are playing already");
        let first = usize::from(seed()[0]);
        let free = (first..first + SIDE * SIDE).map(|cell| cell % (SIDE * SIDE)).find(|cell| self.cells[*cell] == 0);
        self.cells[free.unwrap_or(first)] = number;
        Ok(number)
    }

    #[mutator(3)]
    pub fn claim(&mut self, column: u8, row: u8) -> Result<()> {
        let (column, row, number) = (usize::from(column), usize::from(row), self.number()?);
        ensure!(now() < self.end, "over", "the round is over; join the next");
        ensure!(column < SIDE && row < SIDE, "no_cell", "the board has {SIDE} columns and rows");
        let player = &mut self.players[usize::from(number) - 1];
        ensure!(now() >= player.claimed + PAUSE_MS, "too_fast", "you can claim a cell every {PAUSE_MS} ms");
        player.claimed = now();

        let near = |at: usize| at.saturating_sub(1)..(at + 2).min(SIDE);
        let around = near(row).flat_map(|row| near(column).map(move |column| row * SIDE + column));
        let own = around.filter(|cell| self.cells[*cell] == number).count();
        let cell = &mut self.cells[row * SIDE + column];
        let needed = if *cell == 0 { 1 } else { 3 };
        ensure!(*cell != number, "yours", "this cell is yours already");
        ensure!(own >= needed, "too_few", "{own} of the cells around this one are yours; you need {needed}");
        *cell = number;
        Ok(())
    }

    /// The caller's number.
    fn number(&self) -> Result<u8> {
        let place = self.players.iter().position(|player| player.address == caller());
        place.map(|place| place as u8 + 1).ok_or_else(|| Refusal::new("not_joined", "join first"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_object::test::{Local, user};

    const ANN: Address = user(1);
    const BOB: Address = user(2);

    /// Ann begins in column 1 and Bob in column 2, both in row 0: in tests, the seed is the number of the call.
    fn game() -> Local<Game> {
        let mut game = Local::<Game>::new(ANN);
        assert_eq!(game.by(ANN, |game| game.join("Ann".into())), Ok(1));
        assert_eq!(game.by(BOB, |game| game.join("Bob".into())), Ok(2));
        game
    }

    fn claim(game: &mut Local<Game>, player: Address, column: u8, row: u8) -> Result<(), String> {
        game.pass(PAUSE_MS);
        game.by(player, |game| game.claim(column, row)).map_err(|refusal| refusal.kind)
    }

    #[test]
    fn three_cells_take_one() {
        let mut game = game();
        assert_eq!(claim(&mut game, ANN, 5, 5), Err("too_few".into()));
        assert_eq!(claim(&mut game, ANN, 1, 1), Ok(()));
        assert_eq!(claim(&mut game, ANN, 2, 0), Err("too_few".into()));
        assert_eq!(claim(&mut game, ANN, 2, 1), Ok(()));
        assert_eq!(claim(&mut game, ANN, 2, 0), Ok(()));
        assert_eq!(game.by(ANN, |game| game.claim(3, 0)).unwrap_err().kind, "too_fast");
        assert_eq!(claim(&mut game, ANN, 2, 0), Err("yours".into()));

        assert_eq!(game.by(ANN, |game| game.join("Ann".into())).unwrap_err().kind, "joined");
        assert_eq!(game.by(BOB, |game| game.join("Bob".into())), Ok(2), "Bob has lost all cells");
    }

    #[test]
    fn a_round_ends() {
        let mut game = game();
        game.pass(ROUND_MS);
        assert_eq!(claim(&mut game, ANN, 1, 1), Err("over".into()));
        assert_eq!(game.by(BOB, |game| game.join("Bob".into())), Ok(1));
        assert_eq!(game.get(|game| game.board()).players.len(), 1);
    }
}
