use smt_object::*;

/// A to-do list that everybody may change, also while offline.
#[shared_object]
pub struct Todo {
    items: Vec<Item>,
    /// The number of each user's newest change.
    applied: Map<Address, u32>,
}

#[derive(Data, Clone)]
pub struct Item {
    /// Its author draws this at random, and so can name the item before the network has it.
    pub id: u64,
    pub text: String,
    pub done: bool,
}

#[derive(Data)]
pub enum Action {
    Add,
    Tick,
    Untick,
    Remove,
}

#[shared_object]
impl Todo {
    /// The items, and the number of the user's newest change in them. Later changes are pending.
    #[getter(1)]
    pub fn view(&self, user: Address) -> (Vec<Item>, u32) {
        (self.items.clone(), self.applied.get(&user).unwrap_or(0))
    }

    /// Users number their changes from 1. A page that was closed before the answer sends a change
    /// again, and it counts once.
    #[mutator(2)]
    pub fn apply(&mut self, number: u32, action: Action, id: u64, text: String) -> Result<()> {
        if number <= self.applied.get(&caller()).unwrap_or(0) {
            return Ok(());
        }
        self.applied.insert(&caller(), &number);
        match (action, self.items.iter_mut().find(|item| item.id == id)) {
            (Action::Add, None) => {
                // Every call reads the whole list, and has to get by with its fuel.
                ensure!(
                    text.len() <= 80,
                    "too_long",
                    "an item has at most 80 bytes, not {}",
                    text.len()
                );
                ensure!(self.items.len() < 50, "full", "the list has 50 items: remove one first");
                self.items.push(Item { id, text, done: false });
            }
            (Action::Tick, Some(item)) => item.done = true,
            (Action::Untick, Some(item)) => item.done = false,
            (Action::Remove, _) => self.items.retain(|item| item.id != id),
            // Somebody else has removed the item meanwhile, or it is there already.
            _ => {}
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_object::test::{Local, user};

    fn apply(
        list: &mut Local<Todo>,
        who: u8,
        number: u32,
        action: Action,
        id: u64,
    ) -> Result<Vec<bool>> {
        list.by(user(who), |list| list.apply(number, action, id, "tea".into()))?;
        Ok(list.get(|list| list.view(user(who))).0.iter().map(|item| item.done).collect())
    }

    #[test]
    fn a_repeated_or_late_change_undoes_nothing() {
        let list = &mut Local::new(user(9));
        assert_eq!(apply(list, 1, 1, Action::Add, 7), Ok(vec![false]));
        assert_eq!(apply(list, 1, 2, Action::Tick, 7), Ok(vec![true]));
        assert_eq!(apply(list, 2, 1, Action::Untick, 7), Ok(vec![false]));
        assert_eq!(apply(list, 1, 2, Action::Tick, 7), Ok(vec![false]));
        assert_eq!(apply(list, 2, 2, Action::Remove, 7), Ok(vec![]));
        assert_eq!(apply(list, 1, 3, Action::Tick, 7), Ok(vec![]));
    }

    #[test]
    fn changes_go_on_after_a_refused_one() {
        let list = &mut Local::new(user(9));
        (1..=50).for_each(|number| drop(apply(list, 1, number, Action::Add, number.into())));
        assert_eq!(apply(list, 1, 51, Action::Add, 0).unwrap_err().kind, "full");
        assert_eq!(apply(list, 1, 52, Action::Remove, 1).unwrap().len(), 49);
    }
}
