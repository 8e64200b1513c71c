//! A kiosk with a guest book. It uses the SDK as the guides under "Build" do.

use smt_object::*;

#[shared_object]
pub struct Kiosk {
    title: String,
    total: i32,
    motto: Value<String>,
    names: Map<Address, String>,
    messages: List<Message>,
    jobs: Table<Job>,
    stages: Map<u64, Stage>,
    tips: Map<String, u64>,
    online: Presence<String>,
    last_seen: Map<Address, u64>,
    /// Somebody has posted this message.
    posted: Event<Message>,
}

#[derive(Data)]
pub struct Message {
    pub author: String,
    pub text: String,
    pub time: u64,
}

#[derive(Row)]
#[index(by_due = (due, id), by_owner = (owner, id))]
#[unique(by_name = name)]
pub struct Job {
    #[key(auto)]
    pub id: u64,
    pub name: String,
    pub owner: Address,
    pub due: Option<u64>,
}

#[derive(Data, Debug, PartialEq)]
pub enum Stage {
    Open,
    Shipping,
    Shipped(i32),
}

#[shared_object]
impl Kiosk {
    #[init]
    fn init(&mut self, title: String) -> Result<()> {
        ensure!(!title.is_empty(), "no_title", "a kiosk needs a title");
        self.motto.set(&format!("{title} is open"));
        self.title = title;
        Ok(())
    }

    #[getter(1)]
    pub fn total(&self) -> i32 {
        self.total
    }

    #[mutator(2)]
    pub fn add(&mut self, by: i32) -> i32 {
        self.total += by;
        self.total
    }

    #[getter(3)]
    pub fn motto(&self) -> Option<String> {
        self.motto.get()
    }

    #[mutator(4)]
    pub fn set_name(&mut self, name: String) {
        self.names.insert(&caller(), &name);
    }

    #[getter(5)]
    pub fn my_name(&self) -> Option<String> {
        self.names.get(&caller())
    }

    /// Returns the message's number.
    #[mutator(6)]
    pub fn post(&mut self, text: String) -> Result<u32> {
        ensure!(text.len() <= 20, "too_long", "a message has at most 20 bytes, not {}", text.len());
        let author = self.names.get(&caller()).unwrap_or_else(|| caller().short());
        log!("{author} writes");
        let message = Message { author, text, time: now() };
        self.posted.emit(&message);
        Ok(self.messages.push(&message))
    }

    /// The newest messages, oldest first.
    #[getter(7)]
    pub fn latest(&self, count: u32) -> Vec<Message> {
        self.messages.last(count.min(100))
    }

    #[mutator(8)]
    pub fn plan(&mut self, name: String, due: Option<u64>) -> Result<u64> {
        self.jobs.try_insert(Job { id: 0, name, owner: caller(), due })
    }

    #[getter(9)]
    pub fn jobs(&self, range: PageRange) -> Page<Job> {
        self.jobs.iter().page(range)
    }

    #[getter(10)]
    pub fn my_jobs(&self, range: PageRange) -> Page<Job> {
        self.jobs.by_owner().prefix(caller()).rev().page(range)
    }

    /// Takes the time off the jobs that are due, and returns their names.
    #[mutator(11)]
    pub fn work(&mut self) -> Vec<String> {
        let mut names = Vec::new();
        for job in self.jobs.by_due().range(..=now()).take(10) {
            self.jobs.update(job.id, |job| job.due = None);
            names.push(job.name);
        }
        names
    }

    #[getter(12)]
    pub fn job_named(&self, name: String) -> Option<u64> {
        self.jobs.by_name().get(name).map(|job| job.id)
    }

    /// Sells an item for a hundred times its number.
    #[mutator(13, payable)]
    pub fn buy(&mut self, item: u64) -> Result<u64> {
        ensure!(Some(amount()) == item.checked_mul(100), "wrong_price", "that is not the price");
        Ok(item + 1)
    }

    #[receiver(14)]
    pub fn receive(&mut self, payment: Payment) -> Result<()> {
        if payment.memo == "bribe" || caller().is_object() {
            return Err(Refusal::new("unwanted", "the kiosk does not take this"));
        }
        let sum = self.tips.get(&payment.memo).unwrap_or(0) + payment.amount;
        self.tips.insert(&payment.memo, &sum);
        Ok(())
    }

    /// The sum of the payments with this memo.
    #[getter(15)]
    pub fn tips(&self, memo: String) -> u64 {
        self.tips.get(&memo).unwrap_or(0)
    }

    #[mutator(16)]
    pub fn pay_at(&mut self, time: u64, payee: Address, amount: u64) -> Result<()> {
        ensure!(caller() == owner(), "not_owner", "only the owner spends the kiosk's money");
        ensure!(amount <= balance(), "too_much", "the kiosk has {}", balance());
        schedule(time, Self::PAY_OUT, (payee, amount));
        Ok(())
    }

    #[mutator(17)]
    pub fn pay_out(&mut self, payee: Address, amount: u64) -> Result<()> {
        ensure!(caller() == object(), "not_allowed", "only the kiosk itself calls this");
        pay(payee, amount.saturating_sub(fee()), "takings");
        Ok(())
    }

    /// Adds one to the total of another kiosk, in any shard.
    #[mutator(18)]
    pub fn ship(&mut self, carrier: Address, order: u64) {
        self.stages.insert(&order, &Stage::Shipping);
        send(carrier, Self::ADD, (1,)).gas(2_000_000).then(Self::SHIPPED, (order,));
    }

    #[reply(19)]
    fn shipped(&mut self, reply: Result<i32>, order: u64) {
        self.stages.insert(&order, &reply.map_or(Stage::Open, Stage::Shipped));
    }

    #[getter(20)]
    pub fn stage(&self, order: u64) -> Option<Stage> {
        self.stages.get(&order)
    }

    /// Opens a branch, and returns its address and its total after one call.
    #[mutator(21)]
    pub fn open_branch(&mut self, title: String) -> Result<(Address, i32)> {
        let branch = create(program(), (title,))?;
        Ok((branch, call(branch, Self::ADD, (5,))?))
    }

    #[mutator(22)]
    pub fn shut(&mut self) -> Result<()> {
        ensure!(caller() == owner(), "not_owner", "only the owner shuts the kiosk");
        destroy();
        Ok(())
    }

    #[mutator(23)]
    pub fn admit(&mut self, user: Address) -> Result<()> {
        ensure!(caller() == owner(), "not_owner", "only the owner sponsors users");
        sponsor(user);
        Ok(())
    }

    #[mutator(24, caller_pays)]
    pub fn roll(&mut self) -> u32 {
        random(1..=6)
    }

    #[getter(25)]
    pub fn statuses(&self) -> Vec<String> {
        self.online.iter().map(|(_, status)| status).collect()
    }

    #[joined]
    fn enter(&mut self, user: Address) -> Result<()> {
        ensure!(self.online.len() <= 100 || user == owner(), "full", "the kiosk is full");
        Ok(())
    }

    #[left]
    fn note(&mut self, user: Address) {
        self.last_seen.insert(&user, &now());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_object::test::{Local, user};

    const ANN: Address = user(1);
    const BOB: Address = user(2);

    fn kiosk() -> Local<Kiosk> {
        Local::<Kiosk>::create(ANN, ("Corner".to_owned(),)).unwrap()
    }

    #[test]
    fn messages_have_names_and_times() {
        let mut kiosk = kiosk();
        kiosk.by(ANN, |kiosk| kiosk.set_name("Ann".into()));
        kiosk.by(ANN, |kiosk| kiosk.post("hello".into())).unwrap();
        kiosk.pass(60_000);
        kiosk.by(BOB, |kiosk| kiosk.post("hi".into())).unwrap();
        let messages = kiosk.get(|kiosk| kiosk.latest(10));
        assert_eq!(messages[0].author, "Ann");
        assert_eq!(messages[1].time - messages[0].time, 60_000);
        assert_eq!(kiosk.events::<Message>("posted")[1].text, "hi");
        assert_eq!(kiosk.get_as(ANN, |kiosk| kiosk.my_name()).unwrap(), "Ann");
        assert_eq!(kiosk.try_get(|kiosk| kiosk.my_name()).unwrap_err().kind, "login_required");
        assert!(kiosk.fuel_used() < test::limits::FUEL_MAX);
    }

    #[test]
    fn jobs_are_unique_and_come_in_pages() {
        let mut kiosk = kiosk();
        assert_eq!(kiosk.by(ANN, |kiosk| kiosk.plan("sweep".into(), Some(1))).unwrap(), 1);
        let again = kiosk.by(BOB, |kiosk| kiosk.plan("sweep".into(), None));
        assert_eq!(again.unwrap_err().kind, "duplicate");
        assert_eq!(kiosk.get(|kiosk| kiosk.jobs(PageRange::first(100))).items.len(), 1);
        assert_eq!(kiosk.by(BOB, |kiosk| kiosk.work()), ["sweep"]);
    }

    #[test]
    fn money_comes_and_goes() {
        let mut kiosk = kiosk().with_fee(1);
        kiosk.pay(BOB, 250, "tip").unwrap();
        assert_eq!(kiosk.by_paying(BOB, 700, |kiosk| kiosk.buy(7)).unwrap(), 8);
        assert_eq!(kiosk.balance(), 950);
        let time = kiosk.now() + 1000;
        kiosk.by(ANN, |kiosk| kiosk.pay_at(time, ANN, 100)).unwrap();
        kiosk.pass(1000);
        assert_eq!(kiosk.paid(), [(ANN, 99)]);
    }

    #[test]
    fn a_message_gets_its_reply() {
        let (mut shop, carrier) = (kiosk(), test::address(1));
        shop.put(carrier, kiosk());
        shop.by(BOB, |shop| shop.ship(carrier, 1));
        shop.fail_next("expired");
        shop.by(BOB, |shop| shop.ship(carrier, 2));
        assert_eq!(shop.deliver(), []);
        let stages = shop.get(|shop| [shop.stage(1), shop.stage(2)]);
        assert_eq!(stages, [Some(Stage::Open), Some(Stage::Shipped(1))]);
    }

    #[test]
    fn users_come_and_go() {
        let mut kiosk = kiosk();
        kiosk.join(BOB, 1, "here".to_owned()).unwrap();
        assert_eq!(kiosk.get(|kiosk| kiosk.statuses()), ["here"]);
        kiosk.by(ANN, |kiosk| kiosk.admit(BOB)).unwrap();
        assert!(kiosk.is_member(BOB));
        kiosk.leave(BOB, 1);
        assert!(kiosk.get(|kiosk| kiosk.statuses()).is_empty());
    }
}
