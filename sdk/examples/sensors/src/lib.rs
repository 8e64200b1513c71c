use smt_object::*;

/// Readings that the log keeps of each device.
const KEPT: u64 = 10_000;

/// The newest readings of devices that the owner has admitted.
#[shared_object]
pub struct Sensors {
    admitted: Map<Address, bool>,
    /// The number of each device's newest reading.
    newest: Map<Address, u64>,
    readings: Map<(Address, u64), Reading>,
}

#[derive(Data)]
pub struct Reading {
    /// A device numbers its readings from 1.
    pub number: u64,
    /// When the device has measured, in milliseconds since 1970.
    pub time: u64,
    /// In a unit of the device's choice, such as thousandths of a degree.
    pub value: i64,
}

#[shared_object]
impl Sensors {
    /// Up to 100 readings of a device, oldest first. They end before the number `before`, or with the newest.
    #[getter(1)]
    pub fn readings(&self, device: Address, before: Option<u64>) -> Vec<Reading> {
        let next = self.newest.get(&device).unwrap_or(0) + 1;
        let end = before.unwrap_or(next).min(next);
        (end.saturating_sub(100)..end).filter_map(|number| self.readings.get(&(device, number))).collect()
    }

    /// The owner lets a device write, or stops it.
    #[mutator(2)]
    pub fn admit(&mut self, device: Address, admitted: bool) -> Result<()> {
        ensure!(caller() == owner(), "not_owner", "only the log's owner admits devices");
        self.admitted.insert(&device, &admitted);
        Ok(())
    }

    /// Takes up to 25 readings. A device that has lost its power before the answer sends them again, and they count once.
    #[mutator(3)]
    pub fn record(&mut self, readings: Vec<Reading>) -> Result<()> {
        let device = caller();
        ensure!(self.admitted.get(&device) == Some(true), "not_admitted", "the owner has not admitted this device");
        ensure!(readings.len() <= 25, "too_many", "a call takes at most 25 readings, not {}", readings.len());
        let mut newest = self.newest.get(&device).unwrap_or(0);
        for reading in readings {
            ensure!(reading.number <= newest + 1, "gap", "reading {} has to come first", newest + 1);
            if reading.number > newest {
                newest = reading.number;
                self.readings.insert(&(device, newest), &reading);
                self.readings.remove(&(device, newest.saturating_sub(KEPT)));
            }
        }
        self.newest.insert(&device, &newest);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_object::test::{Local, user};

    const OWNER: Address = user(1);
    const DEVICE: Address = user(2);

    fn record(log: &mut Local<Sensors>, numbers: std::ops::Range<u64>, value: i64) -> Result<()> {
        log.by(DEVICE, |log| log.record(numbers.map(|number| Reading { number, time: 0, value }).collect()))
    }

    #[test]
    fn an_admitted_device_records_each_reading_once() {
        let log = &mut Local::<Sensors>::new(OWNER);
        assert_eq!(log.by(DEVICE, |log| log.admit(DEVICE, true)).unwrap_err().kind, "not_owner");
        assert_eq!(record(log, 1..3, 7).unwrap_err().kind, "not_admitted");
        log.by(OWNER, |log| log.admit(DEVICE, true)).unwrap();
        record(log, 1..3, 7).unwrap();
        record(log, 1..4, 8).unwrap();
        assert_eq!(record(log, 5..6, 9).unwrap_err().kind, "gap");
        assert!(log.get(|log| log.readings(DEVICE, None)).iter().map(|reading| reading.value).eq([7, 7, 8]));
    }

    #[test]
    fn old_readings_make_room() {
        let log = &mut Local::<Sensors>::new(OWNER);
        log.by(OWNER, |log| log.admit(DEVICE, true)).unwrap();
        (1..KEPT + 50).step_by(25).for_each(|first| record(log, first..first + 25, 0).unwrap());
        assert_eq!(log.get(|log| log.readings(DEVICE, Some(60)))[0].number, 51);
    }
}
