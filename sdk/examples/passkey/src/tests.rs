use super::*;
use ring::rand::SystemRandom;
use ring::signature::{ECDSA_P256_SHA256_ASN1_SIGNING as ES256, EcdsaKeyPair, KeyPair as _};
use smt_object::test::{Local, user};

const SITE: &str = "https://example.org";
const ID: &[u8] = b"the passkey's id";
const LAPTOP: Address = user(2);
const PHONE: Address = user(3);
const THIEF: Address = user(4);
const VERIFIED: u8 = 0b101;

/// Plays a passkey and the browser around it.
struct Passkey(EcdsaKeyPair);

impl Passkey {
    fn new() -> Passkey {
        let secret = EcdsaKeyPair::generate_pkcs8(&ES256, &SystemRandom::new()).unwrap();
        Passkey(EcdsaKeyPair::from_pkcs8(&ES256, secret.as_ref(), &SystemRandom::new()).unwrap())
    }

    fn approve(&self, object: Address, device: Address, origin: &str, flags: u8) -> Assertion {
        let challenge = base64url(&sha256(&[object.0, device.0].concat()));
        let client_data = format!(
            r#"{{"type":"webauthn.get","challenge":"{challenge}","origin":"{origin}","crossOrigin":false}}"#
        );
        let authenticator_data = [&sha256(b"example.org")[..], &[flags, 0, 0, 0, 0]].concat();
        let signed = [&authenticator_data[..], &sha256(client_data.as_bytes())].concat();
        let signature = self.0.sign(&SystemRandom::new(), &signed).unwrap().as_ref().to_vec();
        Assertion { authenticator_data, client_data: client_data.into(), signature }
    }
}

fn registered() -> (Local<Accounts>, Passkey) {
    let (mut accounts, passkey) = (Local::<Accounts>::new(user(1)), Passkey::new());
    let key = passkey.0.public_key().as_ref().to_vec();
    accounts.by(LAPTOP, |accounts| accounts.register(ID.into(), key, SITE.into())).unwrap();
    (accounts, passkey)
}

fn sign_in(
    accounts: &mut Local<Accounts>,
    device: Address,
    assertion: &Assertion,
) -> std::result::Result<(), String> {
    accounts
        .by(device, |accounts| accounts.sign_in(ID.into(), assertion.clone()))
        .map_err(|refusal| refusal.kind)
}

#[test]
fn an_account_follows_its_passkey_until_the_device_is_signed_out() {
    let (mut accounts, passkey) = registered();
    accounts.by(LAPTOP, |accounts| accounts.set_motto("Carpe diem".into())).unwrap();
    let assertion = passkey.approve(accounts.address(), PHONE, SITE, VERIFIED);
    sign_in(&mut accounts, PHONE, &assertion).unwrap();
    assert_eq!(accounts.get_as(PHONE, Accounts::motto).unwrap(), "Carpe diem");

    accounts.by(LAPTOP, Accounts::sign_out_everywhere).unwrap();
    assert_eq!(accounts.get_as(PHONE, Accounts::motto), None);
    assert_eq!(sign_in(&mut accounts, PHONE, &assertion).unwrap_err(), "key_used");
}

#[test]
fn an_assertion_holds_only_for_its_passkey_device_object_and_site() {
    let (mut accounts, passkey) = registered();
    let object = accounts.address();
    for assertion in [
        Passkey::new().approve(object, THIEF, SITE, VERIFIED),
        passkey.approve(object, PHONE, SITE, VERIFIED),
        passkey.approve(user(9), THIEF, SITE, VERIFIED),
        passkey.approve(object, THIEF, "https://blog.example.org", VERIFIED),
        passkey.approve(object, THIEF, SITE, 0b001),
    ] {
        assert_eq!(sign_in(&mut accounts, THIEF, &assertion).unwrap_err(), "bad_assertion");
    }
    let takeover =
        accounts.by(THIEF, |accounts| accounts.register(ID.into(), vec![4; 65], SITE.into()));
    assert_eq!(takeover.unwrap_err().kind, "taken");
}

#[test]
fn challenges_are_encoded_as_rfc_4648_says() {
    assert_eq!(
        [&b"f"[..], b"fo", b"foobar", &[0xfb, 0xff]].map(base64url),
        ["Zg", "Zm8", "Zm9vYmFy", "-_8"]
    );
}

#[test]
#[ignore = "needs smt-node in the PATH"]
fn the_real_module_signs_in_with_a_twentieth_of_its_fuel() {
    let (accounts, passkey) = registered();
    let assertion = passkey.approve(accounts.address(), PHONE, SITE, VERIFIED);
    let (outcome, fuel) = accounts.dry_run(PHONE, Accounts::SIGN_IN, (ID.to_vec(), assertion));
    assert!(
        outcome.is_ok() && fuel < smt_object::test::limits::FUEL_MAX / 20,
        "{outcome:?} with {fuel} fuel"
    );
}
