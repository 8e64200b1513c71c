use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::*;
use crate::Data;

#[derive(Data, Debug, PartialEq)]
struct Id<T>(T);

#[derive(Data, Debug, PartialEq)]
struct Point(i8, i8);

#[derive(Data, Debug, PartialEq)]
struct Marker;

#[derive(Data, Debug, PartialEq)]
struct Grid<T: Copy, const LEN: usize = 2> {
    #[cfg(not(test))]
    absent: usize,
    from: [T; LEN],
    count: Id<Option<u8>>,
}

#[derive(Data, Debug, PartialEq)]
#[repr(u8)]
enum Stage<T> {
    Waiting = 7,
    #[cfg(not(test))]
    Absent(usize),
    Leased {
        to: T,
        count: Option<u8>,
    } = 3,
    Done(Option<Bytes>),
}

fn check<T: Data + PartialEq + fmt::Debug>(value: T, bytes: &[u8]) {
    assert_eq!(value.to_bytes(), bytes);
    assert_eq!(T::from_bytes(bytes), Ok(value));
}

/// Most are from RFC 8949, appendix A.
#[test]
fn values_have_the_bytes_of_the_standard() {
    check(0u8, &[0]);
    check(23u16, &[0x17]);
    check(24u32, &[0x18, 24]);
    check(1000u64, &[0x19, 3, 0xe8]);
    check(1_000_000u32, &[0x1a, 0, 0x0f, 0x42, 0x40]);
    check(u64::MAX, &[0x1b, 255, 255, 255, 255, 255, 255, 255, 255]);
    check(-1i8, &[0x20]);
    check(-1000i64, &[0x39, 3, 0xe7]);
    check(i64::MIN, &[0x3b, 127, 255, 255, 255, 255, 255, 255, 255]);
    check(1.1f64, &[0xfb, 0x3f, 0xf1, 0x99, 0x99, 0x99, 0x99, 0x99, 0x9a]);
    check("ü".to_owned(), &[0x62, 0xc3, 0xbc]);
    check((false, true, ()), &[0x83, 0xf4, 0xf5, 0xf6]);
    check(vec![Some(1u8), None], &[0x82, 1, 0xf6]);
    check(Address([7; 32]), &[&[0x58, 32], [7; 32].as_slice()].concat());
}

#[test]
fn the_text_of_an_address_has_all_its_bytes() {
    let address = Address(core::array::from_fn(|place| place as u8 * 8 + 1));
    let text = "0109111921293139414951596169717981899199a1a9b1b9c1c9d1d9e1e9f1f9";
    assert_eq!(
        [address.to_string(), format!("{address:?}"), address.short()],
        [text, text, "01091119"]
    );
}

#[test]
fn other_forms_of_a_value_are_refused() {
    assert_eq!(u32::from_bytes(&[0x18, 5]), Err(Malformed), "a head longer than necessary");
    assert_eq!(u32::from_bytes(&[5, 5]), Err(Malformed), "a byte after the end");
    assert_eq!(u32::from_bytes(&[]), Err(Malformed), "nothing");
    assert_eq!(u8::from_bytes(&300u32.to_bytes()), Err(Malformed), "too large a number");
    assert_eq!(u8::from_bytes(&[0x20]), Err(Malformed), "a negative number");
    assert_eq!(String::from_bytes(&[0x61, 255]), Err(Malformed), "not UTF-8");
    assert_eq!(String::from_bytes(&[0x41, b'a']), Err(Malformed), "bytes instead of text");
    assert_eq!(Vec::<u16>::from_bytes(&[0x9f, 0xff]), Err(Malformed), "an array of unknown length");
    let long = [0x9b, 255, 255, 255, 255, 255, 255, 255, 255];
    assert_eq!(Vec::<u16>::from_bytes(&long), Err(Malformed), "an array longer than its bytes");
    assert!(
        f64::from_bytes(&[0xfb, 0x7f, 0xf8, 0, 0, 0, 0, 0, 1]).is_err(),
        "another bit pattern of NaN"
    );
    assert!(f64::from_bytes(&(-f64::NAN).to_bytes()).is_ok_and(f64::is_nan));
}

#[test]
fn a_float_can_be_written_as_an_integer_by_clients() {
    assert_eq!(f64::from_bytes(&[0x20]), Ok(-1.0));
    assert_eq!(f64::from_bytes(&(1u64 << 53).to_bytes()), Ok(9_007_199_254_740_992.0));
    assert_eq!(f64::from_bytes(&((1u64 << 53) + 1).to_bytes()), Err(Malformed));
}

#[test]
fn derived_types_have_their_documented_bytes() {
    check((Id(5u64), Point(1, -1), Marker), &[0x83, 5, 0x82, 1, 0x20, 0xf6]);
    check(Grid { from: [1u16, 2], count: Id(Some(3)) }, &[0x82, 0x82, 1, 2, 3]);
    check(Stage::<u8>::Waiting, &[0]);
    check(Stage::Leased { to: 'a', count: None }, &[0x83, 1, 0x61, b'a', 0xf6]);
    check(Stage::<u8>::Done(Some(vec![200])), &[0x82, 2, 0x41, 200]);
}

#[test]
fn only_options_can_be_missing_from_older_bytes() {
    assert_eq!(Grid::from_bytes(&[0x81, 0x41, 9]), Ok(Grid { from: [9u8], count: Id(None) }));
    assert_eq!(Stage::from_bytes(&[0x82, 1, 9]), Ok(Stage::Leased { to: 9u8, count: None }));
    assert_eq!(Stage::<u8>::from_bytes(&[2]), Ok(Stage::Done(None)));
    for bytes in [
        &[1][..],
        &[3],
        &[0x80],
        &[0x81, 0],
        &[0x82, 0, 0],
        &[0x84, 1, 1, 1, 1],
        &[0x1b, 0, 0, 0, 1, 0, 0, 0, 0],
    ] {
        assert_eq!(Stage::<u8>::read(&mut Reader(bytes)), Err(Malformed), "{bytes:?}");
    }
}

#[test]
fn containers_have_their_documented_bytes() {
    check((vec![200u8], [200u8], vec![Id(1u8)]), &[0x83, 0x41, 200, 0x41, 200, 0x81, 1]);
    check(
        (Box::new(1u8), VecDeque::from([2u8]), BTreeSet::from([3i8, -1])),
        &[0x83, 1, 0x81, 2, 0x82, 0x20, 3],
    );
    check(BTreeMap::from([(2u8, true), (1, false)]), &[0x82, 0x82, 1, 0xf4, 0x82, 2, 0xf5]);
    check([None, Some(None), Some(Some(1u8))], &[0x83, 0xf6, 0x81, 0xf6, 0x81, 1]);
    check([None, Some(Marker)], &[0x82, 0xf6, 0x81, 0xf6]);
    assert_eq!(Data::from_bytes(&[0x82, 2, 1]), Ok(BTreeSet::from([1u8, 2])));
    assert_eq!(BTreeSet::<u8>::from_bytes(&[0x82, 1, 1]), Err(Malformed));
    assert_eq!(BTreeMap::<u8, u8>::from_bytes(&[0x82, 0x82, 1, 1, 0x82, 1, 2]), Err(Malformed));
    assert_eq!(<[u8; 2]>::from_bytes(&[0x41, 1]), Err(Malformed));
    assert_eq!(<[u16; 1]>::from_bytes(&[0x82, 1, 1]), Err(Malformed));
}

#[test]
fn a_wider_type_reads_the_bytes_of_a_narrower_one() {
    for number in (0..64).flat_map(|bits| [1u64 << bits, u64::MAX >> bits]) {
        check(u128::from(number), &number.to_bytes());
        check(i128::from(!number as i64), &(!number as i64).to_bytes());
    }
    check(-1i128 << 64, &[0x3b, 255, 255, 255, 255, 255, 255, 255, 255]);
    check(1u128 << 64, &(1u128 << 64).to_be_bytes().to_bytes());
    check(u128::MAX, &[255u8; 16].to_bytes());
    check(i128::MIN, &i128::MIN.to_be_bytes().to_bytes());
    assert_eq!(
        i128::from_bytes(&[255u8; 16].to_bytes()),
        Err(Malformed),
        "−1 is an integer of CBOR"
    );
    assert_eq!(u128::from_bytes(&[0x20]), Err(Malformed));
    check(1.5f32, &1.5f64.to_bytes());
    assert_eq!(
        [0.1, 1e39].map(|wide: f64| f32::from_bytes(&wide.to_bytes())),
        [Ok(0.1), Err(Malformed)]
    );
    check('🦀', &"🦀".to_owned().to_bytes());
    assert_eq!(char::from_bytes(&"ab".to_owned().to_bytes()), Err(Malformed));
}

#[test]
fn a_broken_character_is_found_anywhere_in_a_text() {
    for len in 1..100 {
        for place in 1..=len {
            let mut bytes = "a".repeat(len).to_bytes();
            *bytes.iter_mut().nth_back(place - 1).unwrap() = 0x80;
            assert_eq!(String::from_bytes(&bytes), Err(Malformed), "{place} of {len}");
        }
    }
}
