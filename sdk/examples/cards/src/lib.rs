//! Crazy Eights. The first object is a lobby, which creates an object of the same program for each
//! table.
//!
//! Only a closed network keeps hands secret. In an open one, anybody can read an object's state.

mod rules;

use rules::{Card, Game, Move, View};
use smt_object::*;

const TABLES_MAX: u32 = 100;
/// A table closes by itself after an hour.
const TABLE_MS: u64 = 3_600_000;

#[shared_object]
pub struct Cards {
    role: Role,
    /// Empty except in the lobby.
    listings: Table<Listing>,
}

#[derive(Data, Default)]
enum Role {
    #[default]
    Lobby,
    Table {
        lobby: Address,
        game: Game,
    },
}

#[derive(Data)]
pub struct Setup {
    pub host: Address,
    pub name: String,
    pub seats: u8,
}

#[derive(Row)]
#[unique(by_host = host)]
pub struct Listing {
    #[key]
    pub table: Address,
    pub host: Address,
    pub name: String,
    pub free_seats: u8,
}

// The lobby.
#[shared_object]
impl Cards {
    #[getter(1)]
    pub fn tables(&self) -> Vec<Listing> {
        self.listings.iter().collect()
    }

    /// Creates a table, seats the caller under this name, and returns the table's address.
    #[mutator(10)]
    pub fn open_table(&mut self, name: String, seats: u8) -> Result<Address> {
        let host = caller();
        ensure!(matches!(self.role, Role::Lobby), "not_a_lobby", "this object is a table");
        ensure!(
            self.listings.by_host().get(host).is_none(),
            "has_table",
            "close your other table first"
        );
        ensure!(
            self.listings.len() < TABLES_MAX,
            "full",
            "the lobby has room for {TABLES_MAX} tables"
        );
        let table = create(program(), (Some(Setup { host, name: name.clone(), seats }),))?;
        self.listings.insert(Listing { table, host, name, free_seats: seats - 1 });
        Ok(table)
    }

    /// A table reports its free seats, or `None` when it closes.
    #[mutator(11)]
    pub fn report(&mut self, free_seats: Option<u8>) -> Result<()> {
        ensure!(
            self.listings.contains(caller()),
            "not_a_table",
            "only this lobby's tables report to it"
        );
        if let Some(free_seats) = free_seats {
            self.listings.update(caller(), |listing| listing.free_seats = free_seats);
        } else {
            self.listings.remove(caller());
        }
        Ok(())
    }
}

// A table.
#[shared_object]
impl Cards {
    /// Without a setup, the object is a lobby.
    #[init]
    fn init(&mut self, setup: Option<Setup>) -> Result<()> {
        let Some(Setup { host, name, seats }) = setup else { return Ok(()) };
        let mut game = Game::new(seats)?;
        game.sit(host, name)?;
        self.role = Role::Table { lobby: caller(), game };
        schedule(now() + TABLE_MS, Self::CLOSE, ());
        Ok(())
    }

    /// What everybody may see.
    #[getter(20)]
    pub fn view(&self) -> Result<View> {
        Ok(self.game()?.view())
    }

    /// The caller's cards. A spectator has none.
    #[getter(21)]
    pub fn my_hand(&self) -> Result<Vec<Card>> {
        Ok(self.game()?.hand_of(caller()))
    }

    /// The game begins when the last seat is taken.
    #[mutator(30)]
    pub fn sit(&mut self, name: String) -> Result<()> {
        let (lobby, game) = self.table()?;
        game.sit(caller(), name)?;
        call(lobby, Self::REPORT, (Some(game.free_seats()),))
    }

    #[mutator(31)]
    pub fn play(&mut self, action: Move) -> Result<()> {
        let (_, game) = self.table()?;
        game.play(caller(), action)
    }

    /// Deletes the table.
    #[mutator(32)]
    pub fn close(&mut self) -> Result<()> {
        let (lobby, game) = self.table()?;
        ensure!(
            [game.host(), object()].contains(&caller()),
            "not_host",
            "only the host closes a table"
        );
        destroy();
        call(lobby, Self::REPORT, (None,))
    }

    fn game(&self) -> Result<&Game> {
        let Role::Table { game, .. } = &self.role else { return Err(not_a_table()) };
        Ok(game)
    }

    fn table(&mut self) -> Result<(Address, &mut Game)> {
        let Role::Table { lobby, game } = &mut self.role else { return Err(not_a_table()) };
        Ok((*lobby, game))
    }
}

fn not_a_table() -> Refusal {
    Refusal::new("not_a_table", "this object is a lobby")
}

#[cfg(test)]
mod tests;
