use smt_object::*;

#[shared_object]
pub struct Counter {
    total: i32,
}

#[shared_object]
impl Counter {
    #[getter(1)]
    pub fn total(&self) -> i32 {
        self.total
    }

    #[mutator(2)]
    pub fn add(&mut self, by: i32) -> i32 {
        self.total += by;
        self.total
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_object::test::{Local, user};

    #[test]
    fn everybody_adds_to_one_total() {
        let mut counter = Local::<Counter>::new(user(1));
        assert_eq!(counter.by(user(1), |counter| counter.add(5)), 5);
        assert_eq!(counter.by(user(2), |counter| counter.add(-2)), 3);
        assert_eq!(counter.get(|counter| counter.total()), 3);
    }
}
