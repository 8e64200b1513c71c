//! A chat with public and private channels.
//!
//! Only a closed network keeps a private channel secret. In an open one, anybody can read an
//! object's state.

use smt_object::*;

const TEXT_BYTES_MAX: usize = 1_000;
/// `online` and `typing` look at no more users than this.
const ONLINE_MAX: usize = 200;

#[shared_object]
pub struct Chat {
    names: Map<Address, String>,
    channels: Table<Channel>,
    /// Users and their private channels.
    members: Map<(Address, String), ()>,
    messages: Table<Message>,
    presence: Presence<Activity>,
}

#[derive(Row)]
#[index(by_privacy = (is_private, name))]
pub struct Channel {
    #[key]
    pub name: String,
    pub is_private: bool,
    pub creator: Address,
}

#[derive(Row)]
#[index(by_channel = (channel, id))]
pub struct Message {
    #[key(auto)]
    pub id: u64,
    pub channel: String,
    pub author: User,
    pub text: String,
    /// In milliseconds since 1970.
    pub time: u64,
}

/// Anybody can choose any name, so only the address identifies a user.
#[derive(Data)]
pub struct User {
    pub address: Address,
    pub name: String,
}

#[derive(Data)]
pub struct Activity {
    pub typing_in: Option<String>,
}

#[shared_object]
impl Chat {
    #[init]
    fn init(&mut self) -> Result<()> {
        self.create_channel("general".into(), false)
    }

    /// The public channels whose names begin with `prefix`, in alphabetical order.
    #[getter(1)]
    pub fn channels(&self, prefix: String, range: PageRange) -> Page<String> {
        self.channels.by_privacy().starts_with((false, prefix)).keys().page(range)
    }

    /// The same for the caller's private channels.
    #[getter(2)]
    pub fn private_channels(&self, prefix: String, range: PageRange) -> Page<String> {
        self.members.starts_with((caller(), prefix)).page(range).map(|((_, name), ())| name)
    }

    /// A channel's messages, newest first.
    #[getter(3)]
    pub fn messages(&self, channel: String, range: PageRange) -> Result<Page<Message>> {
        self.open(&channel)?;
        Ok(self.messages.by_channel().prefix(channel).rev().page(range))
    }

    #[getter(4)]
    pub fn online(&self) -> Vec<User> {
        self.presence.iter().take(ONLINE_MAX).map(|(address, _)| self.user(address)).collect()
    }

    #[getter(5)]
    pub fn typing(&self, channel: String) -> Result<Vec<User>> {
        let Channel { is_private, .. } = self.open(&channel)?;
        // Clients set their own activity, so a stranger can claim to type anywhere.
        let may_type =
            |user: &Address| !is_private || self.members.contains(&(*user, channel.clone()));
        let online = self.presence.iter().take(ONLINE_MAX);
        let typing = online.filter(|(_, activity)| activity.typing_in.as_ref() == Some(&channel));
        Ok(typing
            .map(|(address, _)| address)
            .filter(may_type)
            .map(|address| self.user(address))
            .collect())
    }

    #[getter(6)]
    pub fn me(&self) -> User {
        self.user(caller())
    }

    /// Public and private channels share their names, so `name_taken` reveals that a name is in
    /// use.
    #[mutator(10)]
    pub fn create_channel(&mut self, name: String, is_private: bool) -> Result<()> {
        let is_plain = name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'));
        ensure!(
            is_plain && (1..=32).contains(&name.len()),
            "bad_name",
            "use 1 to 32 of a-z, 0-9 and -"
        );
        ensure!(!self.channels.contains(&name), "name_taken", "the name {name} is taken");
        if is_private {
            self.members.insert(&(caller(), name.clone()), &());
        }
        self.channels.insert(Channel { name, is_private, creator: caller() });
        Ok(())
    }

    /// Any member of a private channel can add another.
    #[mutator(11)]
    pub fn invite(&mut self, channel: String, user: Address) -> Result<()> {
        ensure!(
            self.open(&channel)?.is_private,
            "public_channel",
            "a public channel needs no invitation"
        );
        self.members.insert(&(user, channel), &());
        Ok(())
    }

    /// Returns the message's id.
    #[mutator(12)]
    pub fn post(&mut self, channel: String, text: String) -> Result<u64> {
        self.add(Message { id: 0, channel, author: self.user(caller()), text, time: now() })
    }

    #[mutator(13)]
    pub fn set_name(&mut self, name: String) -> Result<()> {
        ensure!(
            (1..=24).contains(&name.trim().chars().count()),
            "bad_name",
            "a name has 1 to 24 characters"
        );
        self.names.insert(&caller(), &name.trim().to_owned());
        Ok(())
    }

    /// Members can remove themselves, and a channel's creator can remove anybody.
    #[mutator(14)]
    pub fn remove_member(&mut self, channel: String, user: Address) -> Result<()> {
        let creator = self.open(&channel)?.creator;
        ensure!(
            [user, creator].contains(&caller()),
            "not_creator",
            "only the channel's creator removes others"
        );
        self.members.remove(&(user, channel));
        Ok(())
    }

    /// The owner brings history over from another chat, oldest first. The messages get new ids.
    #[mutator(15)]
    pub fn import_history(&mut self, messages: Vec<Message>) -> Result<()> {
        ensure!(caller() == owner(), "not_owner", "only the chat's owner imports messages");
        ensure!(messages.len() <= 100, "too_many", "import at most 100 messages at a time");
        messages
            .into_iter()
            .try_for_each(|message| self.add(Message { id: 0, ..message }).map(drop))
    }

    /// On a network with prices, this user gets a rate of the chat's gas that strangers cannot use
    /// up.
    #[mutator(20)]
    pub fn sponsor(&mut self, user: Address) -> Result<()> {
        ensure!(caller() == owner(), "not_owner", "only the chat's owner sponsors users");
        sponsor(user);
        Ok(())
    }

    /// The user shares the rate for guests again.
    #[mutator(21)]
    pub fn dismiss(&mut self, user: Address) -> Result<()> {
        ensure!(caller() == owner(), "not_owner", "only the chat's owner dismisses users");
        dismiss(user);
        Ok(())
    }

    /// The channel, if the caller may use it. Only a private one asks who that is, so all readers
    /// of a public channel share one evaluation.
    fn open(&self, name: &String) -> Result<Channel> {
        let may_use = |channel: &Channel| {
            !channel.is_private || self.members.contains(&(caller(), name.clone()))
        };
        let channel = self.channels.get(name).filter(may_use);
        channel.ok_or_else(|| {
            Refusal::new("no_such_channel", "this channel does not exist, or is private")
        })
    }

    fn add(&mut self, message: Message) -> Result<u64> {
        self.open(&message.channel)?;
        ensure!(!message.text.trim().is_empty(), "empty", "a message needs a text");
        ensure!(
            message.text.len() <= TEXT_BYTES_MAX,
            "too_long",
            "a message has at most {TEXT_BYTES_MAX} bytes"
        );
        Ok(self.messages.insert(message))
    }

    fn user(&self, address: Address) -> User {
        User { address, name: self.names.get(&address).unwrap_or_else(|| address.short()) }
    }
}

#[cfg(test)]
mod tests;
