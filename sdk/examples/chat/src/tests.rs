use super::*;
use smt_object::test::{Local, user};

const ANN: Address = user(1);
const BOB: Address = user(2);

/// Ann's chat, with her private channel `deals`.
fn chat() -> Local<Chat> {
    let mut chat = Local::<Chat>::new(ANN);
    chat.by(ANN, |chat| chat.create_channel("deals".into(), true)).unwrap();
    chat.by(ANN, |chat| chat.post("deals".into(), "a secret".into())).unwrap();
    chat
}

fn refusal<T>(result: Result<T>) -> String {
    result.err().expect("the call should have been refused").kind
}

#[test]
fn a_search_finds_public_channels_by_prefix() {
    let mut chat = chat();
    for name in ["devops", "zoo", "dev", "design", "d"] {
        chat.by(BOB, |chat| chat.create_channel(name.into(), false)).unwrap();
    }
    let found = chat.get(|chat| chat.channels("de".into(), PageRange::first(10)));
    assert_eq!(found.items, ["design", "dev", "devops"]);
}

#[test]
fn pages_have_the_messages_of_one_channel_newest_first() {
    let mut chat = chat();
    chat.by(BOB, |chat| chat.create_channel("deal".into(), false)).unwrap();
    for text in ["one", "two", "three"] {
        chat.by(BOB, |chat| chat.post("deal".into(), text.into())).unwrap();
    }
    let new = chat.get(|chat| chat.messages("deal".into(), PageRange::first(2))).unwrap();
    let old = chat
        .get(|chat| {
            chat.messages("deal".into(), PageRange { after: new.next, ..PageRange::first(2) })
        })
        .unwrap();
    assert!(
        new.items.iter().chain(&old.items).map(|message| &message.text).eq(["three", "two", "one"])
    );
    assert_eq!(old.next, None);
}

#[test]
fn only_members_use_a_private_channel() {
    let mut chat = chat();
    let read = |chat: &Chat| chat.messages("deals".into(), PageRange::first(10));
    let list = |chat: &Chat| chat.private_channels(String::new(), PageRange::first(10)).items;
    assert!(chat.get_as(BOB, list).is_empty());
    assert_eq!(refusal(chat.get_as(BOB, read)), "no_such_channel");
    assert_eq!(refusal(chat.get_as(BOB, |chat| chat.typing("deals".into()))), "no_such_channel");
    assert_eq!(
        refusal(chat.by(BOB, |chat| chat.post("deals".into(), "hi".into()))),
        "no_such_channel"
    );
    assert_eq!(refusal(chat.by(BOB, |chat| chat.invite("deals".into(), BOB))), "no_such_channel");
    assert_eq!(
        refusal(chat.by(BOB, |chat| chat.create_channel("deals".into(), true))),
        "name_taken"
    );

    chat.by(ANN, |chat| chat.invite("deals".into(), BOB)).unwrap();
    assert_eq!(chat.get_as(BOB, list), ["deals"]);
    assert_eq!(chat.get_as(BOB, read).unwrap().items[0].text, "a secret");
    assert_eq!(
        refusal(chat.by(BOB, |chat| chat.remove_member("deals".into(), ANN))),
        "not_creator"
    );
    chat.by(ANN, |chat| chat.remove_member("deals".into(), BOB)).unwrap();
    assert_eq!(refusal(chat.get_as(BOB, read)), "no_such_channel");
}

#[test]
fn only_the_owner_chooses_who_is_sponsored() {
    let mut chat = chat();
    assert_eq!(refusal(chat.by(BOB, |chat| chat.sponsor(BOB))), "not_owner");
    chat.by(ANN, |chat| chat.invite("deals".into(), BOB)).unwrap();
    assert!(!chat.is_member(BOB));
    chat.by(ANN, |chat| chat.sponsor(BOB)).unwrap();
    assert_eq!(refusal(chat.by(BOB, |chat| chat.dismiss(BOB))), "not_owner");
    assert!(chat.is_member(BOB));
    chat.by(ANN, |chat| chat.dismiss(BOB)).unwrap();
    assert!(!chat.is_member(BOB));
}

#[test]
fn users_are_online_and_typing_until_they_leave() {
    let mut chat = chat();
    chat.by(ANN, |chat| chat.set_name("Ann".into())).unwrap();
    chat.join(ANN, 1, Activity { typing_in: Some("deals".into()) }).unwrap();
    assert_eq!(chat.get(|chat| chat.online())[0].name, "Ann");
    assert_eq!(
        ["deals", "general"]
            .map(|at| chat.get_as(ANN, |chat| chat.typing(at.into())).unwrap().len()),
        [1, 0]
    );
    chat.leave(ANN, 1);
    assert!(chat.get(|chat| chat.online()).is_empty());
}

#[test]
fn bad_input_is_refused() {
    let mut chat = chat();
    assert_eq!(
        refusal(chat.by(BOB, |chat| chat.post("general".into(), "x".repeat(1_001)))),
        "too_long"
    );
    assert_eq!(refusal(chat.by(BOB, |chat| chat.post("general".into(), " ".into()))), "empty");
    assert_eq!(
        refusal(chat.by(BOB, |chat| chat.create_channel("Two words".into(), false))),
        "bad_name"
    );
    assert_eq!(refusal(chat.by(BOB, |chat| chat.import_history(Vec::new()))), "not_owner");
}

#[test]
#[ignore = "needs smt-node"]
fn a_page_of_the_longest_messages_fits_its_fuel() {
    let mut chat = chat();
    for _ in 0..=100 {
        chat.by(BOB, |chat| chat.post("general".into(), "aaü".repeat(TEXT_BYTES_MAX / 4))).unwrap();
    }
    let (page, _fuel) =
        chat.dry_run(BOB, Chat::MESSAGES, ("general".to_owned(), PageRange::first(100)));
    assert_eq!(page.unwrap().items.len(), 100);
}

#[test]
fn a_stranger_does_not_appear_in_a_private_channel() {
    let (member, stranger) = (user(1), user(2));
    let mut chat = Local::<Chat>::new(member);
    chat.by(member, |chat| chat.create_channel("plans".into(), true)).unwrap();
    for user in [member, stranger] {
        chat.join(user, 1, Activity { typing_in: Some("plans".into()) }).unwrap();
    }
    let typing = chat.get_as(member, |chat| chat.typing("plans".into())).unwrap();
    assert!(typing.iter().map(|user| user.address).eq([member]));
}
