//! Measurements by the kernel, not by the measured program.
//!
//! | module | measures |
//! | --- | --- |
//! | [`procfs`] | CPU time, memory and written bytes of other processes, thread by thread |
//! | [`recorder`] | the same once a second, and over a window of the run |
//! | [`stages`] | which stage of a replica a thread belongs to |
//! | [`machine`] | processor, memory, kernel, file system: in words |
//! | [`calibrate`] | what the machine does at best, before and after the load |

pub mod calibrate;
pub mod machine;
pub mod procfs;
pub mod recorder;
pub mod stages;

/// The value below which this share of the values lies; NaN if there are none.
pub(crate) fn quantile(mut values: Vec<f64>, share: f64) -> f64 {
    values.sort_by(f64::total_cmp);
    let below = values.len() as f64 * share;
    values
        .into_iter()
        .zip(1u32..)
        .find(|(_, rank)| f64::from(*rank) > below)
        .map_or(f64::NAN, |(value, _)| value)
}
