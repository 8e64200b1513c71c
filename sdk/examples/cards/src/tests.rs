use super::rules::Stage;
use super::*;
use smt_object::test::{Local, user};

const ANN: Address = user(1);
const BOB: Address = user(2);
const EVE: Address = user(3);

/// A table at which Ann and Bob play, and the address of its lobby.
fn table(seed: u64) -> (Local<Cards>, Address) {
    let mut lobby = Local::<Cards>::new(user(9));
    let address = lobby.by(ANN, |lobby| lobby.open_table("Ann".into(), 2)).unwrap();
    let (mut table, at) = (lobby.take::<Cards>(address).with_seed(seed), lobby.address());
    table.put(at, lobby);
    table.by(BOB, |table| table.sit("Bob".into())).unwrap();
    (table, at)
}

fn hand(table: &mut Local<Cards>, user: Address) -> Vec<Card> {
    table.get_as(user, |table| table.my_hand()).unwrap()
}

#[test]
fn players_see_and_play_only_their_own_cards() {
    let (mut table, lobby) = table(1);
    let [ann, bob, eve] = [ANN, BOB, EVE].map(|user| hand(&mut table, user));
    assert_eq!([ann.len(), bob.len(), eve.len()], [5, 5, 0]);
    assert!(ann.iter().all(|card| !bob.contains(card)));
    let Stage::Playing { top, .. } = table.get(|table| table.view()).unwrap().stage else {
        panic!("not dealt")
    };
    assert_eq!(
        table.by(ANN, |table| table.play(Move::Play { card: top })).unwrap_err().kind,
        "not_your_card"
    );
    let card = *ann.iter().find(|card| card.suit != top.suit && card.rank != top.rank).unwrap();
    assert_eq!(
        table.by(ANN, |table| table.play(Move::Play { card })).unwrap_err().kind,
        "no_match"
    );
    assert_eq!(table.by(BOB, |table| table.play(Move::Draw)).unwrap_err().kind, "not_your_turn");
    assert_eq!(table.by(EVE, |table| table.sit("Eve".into())).unwrap_err().kind, "no_seat");
    assert_eq!(table.by(lobby, |table| table.sit("Bot".into())).unwrap_err().kind, "not_a_key");
}

#[test]
fn games_end_with_an_empty_hand() {
    for seed in 0..20 {
        let (mut table, _) = table(seed);
        for player in [ANN, BOB].repeat(500) {
            let Stage::Playing { top, suit, .. } = table.get(|table| table.view()).unwrap().stage
            else {
                break;
            };
            let fits = |card: &Card| card.suit == suit || [8, top.rank].contains(&card.rank);
            let action = match hand(&mut table, player).into_iter().find(fits) {
                Some(Card { rank: 8, suit: of }) => Move::Eight { of, wish: suit },
                Some(card) => Move::Play { card },
                None => Move::Draw,
            };
            table.by(player, |table| table.play(action)).unwrap();
        }
        let View { stage, seats } = table.get(|table| table.view()).unwrap();
        assert!(
            matches!(stage, Stage::Over { winner } if seats[usize::from(winner)].cards == 0),
            "seed {seed}"
        );
    }
}

#[test]
fn an_abandoned_table_deletes_itself() {
    let (mut table, lobby) = table(1);
    assert_eq!(table.by(BOB, |table| table.close()).unwrap_err().kind, "not_host");
    assert_eq!(table.pass(TABLE_MS), []);
    assert!(table.is_destroyed());
    assert!(table.take::<Cards>(lobby).get(|lobby| lobby.tables()).is_empty());
}

#[test]
fn the_lobby_lists_one_valid_table_for_each_host() {
    let mut lobby = Local::<Cards>::new(ANN);
    assert_eq!(
        lobby.by(ANN, |lobby| lobby.open_table("Ann".into(), 0)).unwrap_err().kind,
        "bad_seats"
    );
    lobby.by(ANN, |lobby| lobby.open_table("Ann".into(), 3)).unwrap();
    assert_eq!(
        lobby.by(ANN, |lobby| lobby.open_table("Ann".into(), 3)).unwrap_err().kind,
        "has_table"
    );
    assert_eq!(lobby.by(EVE, |lobby| lobby.report(None)).unwrap_err().kind, "not_a_table");
    assert_eq!(lobby.get(|lobby| lobby.tables())[0].free_seats, 2);
}

#[test]
#[ignore = "needs smt-node"]
fn the_real_module_opens_a_table() {
    let (table, _fuel) =
        Local::<Cards>::new(user(9)).dry_run(ANN, Cards::OPEN_TABLE, ("Ann".to_owned(), 2));
    assert!(table.unwrap().is_object());
}
