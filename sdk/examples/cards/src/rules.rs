//! Play a card of the same suit or rank as the last, play an eight and name a suit, or draw. An
//! empty hand wins.

use smt_object::*;

const HAND: usize = 5;

#[derive(Data, Clone, Copy, Debug, PartialEq)]
pub enum Suit {
    Clubs,
    Diamonds,
    Hearts,
    Spades,
}

#[derive(Data, Clone, Copy, Debug, PartialEq)]
pub struct Card {
    pub suit: Suit,
    /// From 1, the ace, to 13, the king.
    pub rank: u8,
}

#[derive(Data)]
pub enum Move {
    Play { card: Card },
    Eight { of: Suit, wish: Suit },
    Draw,
}

/// Players are named by their seats, from 0.
#[derive(Data, Clone, Copy)]
pub enum Stage {
    Waiting { free_seats: u8 },
    Playing { turn: u8, top: Card, suit: Suit },
    Over { winner: u8 },
}

#[derive(Data)]
pub struct View {
    pub stage: Stage,
    pub seats: Vec<Seat>,
}

#[derive(Data)]
pub struct Seat {
    pub user: Address,
    pub name: String,
    pub cards: u8,
}

#[derive(Data)]
pub struct Game {
    stage: Stage,
    players: Vec<Player>,
    deck: Vec<Card>,
    /// The cards under the top one.
    discarded: Vec<Card>,
}

#[derive(Data)]
struct Player {
    user: Address,
    name: String,
    hand: Vec<Card>,
}

impl Game {
    pub fn new(seats: u8) -> Result<Game> {
        ensure!((2..=5).contains(&seats), "bad_seats", "a table has 2 to 5 seats");
        let suits = [Suit::Clubs, Suit::Diamonds, Suit::Hearts, Suit::Spades];
        let deck = suits
            .into_iter()
            .flat_map(|suit| (1..=13).map(move |rank| Card { suit, rank }))
            .collect();
        Ok(Game {
            stage: Stage::Waiting { free_seats: seats },
            players: Vec::new(),
            deck,
            discarded: Vec::new(),
        })
    }

    pub fn host(&self) -> Address {
        self.players[0].user
    }

    pub fn free_seats(&self) -> u8 {
        if let Stage::Waiting { free_seats } = self.stage { free_seats } else { 0 }
    }

    pub fn view(&self) -> View {
        let seat = |Player { user, name, hand }: &Player| Seat {
            user: *user,
            name: name.clone(),
            cards: hand.len() as u8,
        };
        View { stage: self.stage, seats: self.players.iter().map(seat).collect() }
    }

    pub fn hand_of(&self, user: Address) -> Vec<Card> {
        self.players
            .iter()
            .find(|player| player.user == user)
            .map_or_else(Vec::new, |player| player.hand.clone())
    }

    pub fn sit(&mut self, user: Address, name: String) -> Result<()> {
        // A program could look at its cards, undo the call, and try again.
        ensure!(!user.is_object(), "not_a_key", "an object cannot take a seat");
        ensure!(
            (1..=16).contains(&name.chars().count()),
            "bad_name",
            "a name has 1 to 16 characters"
        );
        ensure!(
            self.players.iter().all(|player| player.user != user),
            "seated",
            "you already have a seat"
        );
        ensure!(self.free_seats() > 0, "no_seat", "all seats are taken");
        self.players.push(Player { user, name, hand: Vec::new() });
        self.stage = match self.free_seats() - 1 {
            0 => self.deal(),
            free_seats => Stage::Waiting { free_seats },
        };
        Ok(())
    }

    pub fn play(&mut self, user: Address, action: Move) -> Result<()> {
        let Stage::Playing { turn, top, suit } = self.stage else {
            return Err(Refusal::new("not_playing", "the game has not begun, or is over"));
        };
        let seat = usize::from(turn);
        ensure!(self.players[seat].user == user, "not_your_turn", "it is not your turn");
        let (top, suit) = match action {
            Move::Play { card } => {
                ensure!(
                    card.suit == suit || card.rank == top.rank,
                    "no_match",
                    "match the suit or the rank"
                );
                (self.put_on(top, seat, card)?, card.suit)
            }
            Move::Eight { of, wish } => (self.put_on(top, seat, Card { suit: of, rank: 8 })?, wish),
            Move::Draw => {
                self.draw(seat);
                (top, suit)
            }
        };
        self.stage = if self.players[seat].hand.is_empty() {
            Stage::Over { winner: turn }
        } else {
            Stage::Playing { turn: (turn + 1) % self.players.len() as u8, top, suit }
        };
        Ok(())
    }

    fn deal(&mut self) -> Stage {
        shuffle(&mut self.deck);
        for player in &mut self.players {
            player.hand = self.deck.split_off(self.deck.len() - HAND);
        }
        let top = self.deck.pop().expect("five hands leave 27 cards");
        Stage::Playing { turn: 0, top, suit: top.suit }
    }

    fn put_on(&mut self, top: Card, seat: usize, card: Card) -> Result<Card> {
        let hand = &mut self.players[seat].hand;
        ensure!(hand.contains(&card), "not_your_card", "you do not hold this card");
        hand.retain(|held| *held != card);
        self.discarded.push(top);
        Ok(card)
    }

    fn draw(&mut self, seat: usize) {
        if self.deck.is_empty() {
            self.deck.append(&mut self.discarded);
            shuffle(&mut self.deck);
        }
        self.players[seat].hand.extend(self.deck.pop());
    }
}
