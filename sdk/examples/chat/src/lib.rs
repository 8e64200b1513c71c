//! A chat room.

use smt_object::*;

/// A room in which anyone can write.
#[shared_object]
pub struct Chat {
    topic: String,
    names: Map<Address, String>,
    messages: List<Message>,
    /// Somebody has posted this message.
    posted: Event<Message>,
}

#[derive(Data)]
pub struct Message {
    pub author: String,
    pub text: String,
    /// In milliseconds since 1970.
    pub time: u64,
}

#[shared_object]
impl Chat {
    #[getter(1)]
    pub fn topic(&self) -> String {
        self.topic.clone()
    }

    /// The newest messages, oldest first. At most 100.
    #[getter(2)]
    pub fn latest(&self, count: u32) -> Vec<Message> {
        self.messages.last(count.min(100))
    }

    #[mutator(3)]
    pub fn set_name(&mut self, name: String) -> Result<()> {
        ensure!((1..=32).contains(&name.len()), "bad_name", "a name has 1 to 32 bytes");
        self.names.insert(&caller(), &name);
        Ok(())
    }

    /// Returns the message's number.
    #[mutator(4)]
    pub fn post(&mut self, text: String) -> Result<u32> {
        ensure!(text.len() <= 500, "too_long", "a message has at most 500 bytes, not {}", text.len());
        let author = self.names.get(&caller()).unwrap_or_else(|| caller().short());
        let message = Message { author, text, time: now() };
        self.posted.emit(&message);
        Ok(self.messages.push(&message))
    }

    #[mutator(5)]
    pub fn set_topic(&mut self, topic: String) -> Result<()> {
        ensure!(caller() == owner(), "not_owner", "only the room's owner sets its topic");
        self.topic = topic;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_object::test::{Local, user};

    const ANN: Address = user(1);
    const BOB: Address = user(2);

    #[test]
    fn messages_have_names_and_times() {
        let mut room = Local::<Chat>::new(ANN);
        room.by(ANN, |room| room.set_name("Ann".into())).unwrap();
        room.by(ANN, |room| room.post("hello".into())).unwrap();
        room.pass(60_000);
        room.by(BOB, |room| room.post("hi".into())).unwrap();

        let messages = room.get(|room| room.latest(10));
        assert_eq!((messages[0].author.as_str(), messages[1].author.as_str()), ("Ann", "02020202"));
        assert_eq!(messages[1].time - messages[0].time, 60_000);
        assert_eq!(room.events::<Message>("posted")[1].text, "hi");
    }

    #[test]
    fn only_the_owner_sets_the_topic() {
        let mut room = Local::<Chat>::new(ANN);
        let refusal = room.by(BOB, |room| room.set_topic("cats".into())).unwrap_err();
        assert_eq!(refusal.kind, "not_owner");
        room.by(ANN, |room| room.set_topic("dogs".into())).unwrap();
        assert_eq!(room.get(|room| room.topic()), "dogs");
    }
}
