//! The next version of the program `chat`: messages can be liked, and names have become profiles.

use smt_object::*;

/// A room in which anyone can write.
#[shared_object]
pub struct Chat {
    topic: String,
    profiles: Map<Address, Profile>,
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
    /// `None` in messages of the first version.
    pub likes: Option<u32>,
}

#[derive(Data)]
pub struct Profile {
    pub name: String,
    pub since: u64,
}

#[shared_object]
impl Chat {
    /// The host calls this until it returns true, as one call cannot convert a large map.
    #[mutator(0)]
    pub fn upgrade(&mut self) -> bool {
        let mut names = old::<Map<Address, String>>("names");
        for (address, name) in names.iter() {
            if fuel_left() < 100_000 {
                return false;
            }
            self.profiles.insert(&address, &Profile { name, since: now() });
            names.remove(&address);
        }
        true
    }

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
        self.profiles.insert(&caller(), &Profile { name, since: now() });
        Ok(())
    }

    /// Returns the message's number.
    #[mutator(4)]
    pub fn post(&mut self, text: String) -> Result<u32> {
        ensure!(text.len() <= 500, "too_long", "a message has at most 500 bytes, not {}", text.len());
        let author = self.profiles.get(&caller()).map_or_else(|| caller().short(), |profile| profile.name);
        let message = Message { author, text, time: now(), likes: None };
        self.posted.emit(&message);
        Ok(self.messages.push(&message))
    }

    #[mutator(5)]
    pub fn set_topic(&mut self, topic: String) -> Result<()> {
        ensure!(caller() == owner(), "not_owner", "only the room's owner sets its topic");
        self.topic = topic;
        Ok(())
    }

    /// Returns how many likes the message has now.
    #[mutator(6)]
    pub fn like(&mut self, message: u32) -> Result<u32> {
        let mut liked =
            self.messages.get(message).ok_or_else(|| Refusal::new("no_message", "there is no such message"))?;
        let likes = liked.likes.unwrap_or(0) + 1;
        liked.likes = Some(likes);
        self.messages.set(message, &liked);
        Ok(likes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_object::test::{Local, user};

    #[test]
    fn the_upgrade_converts_all_names_in_steps() {
        let mut room = Local::<Chat>::new(user(1));
        room.by(user(1), |_| {
            (0..200).for_each(|number| old::<Map<_, _>>("names").insert(&user(number), &format!("user {number}")));
        });
        assert!(!room.by(user(1), |room| room.upgrade()));
        while !room.by(user(1), |room| room.upgrade()) {}
        assert_eq!(room.get(|room| room.profiles.get(&user(199))).unwrap().name, "user 199");
        assert_eq!(room.get(|_| old::<Map<Address, String>>("names").iter().count()), 0);
    }

    #[test]
    fn messages_are_liked() {
        let mut room = Local::<Chat>::new(user(1));
        room.by(user(1), |room| room.post("hello".into())).unwrap();
        assert_eq!(room.by(user(2), |room| room.like(0)), Ok(1));
        assert_eq!(room.by(user(3), |room| room.like(0)), Ok(2));
        assert_eq!(room.by(user(3), |room| room.like(1)).unwrap_err().kind, "no_message");
    }
}
