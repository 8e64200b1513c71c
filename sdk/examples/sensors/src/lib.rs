use smt_object::*;

/// Readings that the log keeps of each device.
const KEPT: u64 = 10_000;

/// The newest readings of devices that the owner has admitted.
#[shared_object]
pub struct Sensors {
    devices: Table<Device>,
    readings: Map<(Address, u64), Reading>,
}

#[derive(Row)]
pub struct Device {
    #[key]
    pub address: Address,
    pub is_admitted: bool,
    /// The number of its newest reading.
    pub newest: u64,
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
    /// The readings of a device, newest first.
    #[getter(1)]
    pub fn readings(&self, device: Address, range: PageRange) -> Page<Reading> {
        self.readings.prefix(device).rev().map(|(_, reading)| reading).page(range)
    }

    /// The owner lets a device write and sponsors its calls, or stops it.
    #[mutator(2)]
    pub fn admit(&mut self, device: Address, admitted: bool) -> Result<()> {
        ensure!(caller() == owner(), "not_owner", "only the log's owner admits devices");
        let newest = self.devices.get(device).map_or(0, |device| device.newest);
        self.devices.insert(Device { address: device, is_admitted: admitted, newest });
        match admitted {
            true => sponsor(device),
            false => dismiss(device),
        }
        Ok(())
    }

    /// Takes up to 100 readings. A device that has lost its power before the answer sends them
    /// again, and they count once.
    #[mutator(3)]
    pub fn record(&mut self, readings: Vec<Reading>) -> Result<()> {
        let device = caller();
        let Some(Device { is_admitted: true, mut newest, .. }) = self.devices.get(device) else {
            return Err(Refusal::new("not_admitted", "the owner has not admitted this device"));
        };
        ensure!(
            readings.len() <= 100,
            "too_many",
            "a call takes at most 100 readings, not {}",
            readings.len()
        );
        for reading in readings {
            ensure!(
                reading.number <= newest + 1,
                "gap",
                "reading {} has to come first",
                newest + 1
            );
            if reading.number > newest {
                newest = reading.number;
                self.readings.insert(&(device, newest), &reading);
                self.readings.remove(&(device, newest.saturating_sub(KEPT)));
            }
        }
        self.devices.update(device, |device| device.newest = newest);
        Ok(())
    }

    #[getter(4)]
    pub fn devices(&self, range: PageRange) -> Page<Device> {
        self.devices.iter().page(range)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_object::test::{Local, user};

    const OWNER: Address = user(1);
    const DEVICE: Address = user(2);

    fn record(log: &mut Local<Sensors>, numbers: std::ops::Range<u64>, value: i64) -> Result<()> {
        log.by(DEVICE, |log| {
            log.record(numbers.map(|number| Reading { number, time: 0, value }).collect())
        })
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
        assert!(
            log.get(|log| log.readings(DEVICE, PageRange::first(9)))
                .items
                .iter()
                .map(|reading| reading.value)
                .eq([8, 7, 7])
        );
    }

    #[test]
    fn only_an_admitted_device_is_sponsored() {
        let log = &mut Local::<Sensors>::new(OWNER);
        for admitted in [true, false] {
            log.by(OWNER, |log| log.admit(DEVICE, admitted)).unwrap();
            assert_eq!(log.is_member(DEVICE), admitted);
        }
    }

    #[test]
    fn old_readings_make_room() {
        let log = &mut Local::<Sensors>::new(OWNER);
        log.by(OWNER, |log| log.admit(DEVICE, true)).unwrap();
        (1..KEPT + 50).step_by(25).for_each(|first| record(log, first..first + 25, 0).unwrap());
        assert_eq!(log.get(|log| log.readings.keys().next()).unwrap().1, 51);
    }
}
