//! The URL of an endpoint, which may hold a password for a proxy in front of it.

use std::fmt;
use std::net::SocketAddr;
use std::str::FromStr;
use tokio_tungstenite::tungstenite::http::Uri;

/// The maximum length of a URL with its password, in bytes.
const BYTES_MAX: usize = 2_048;

/// The URL of an endpoint: `SCHEME://[USER[:PASSWORD]@]HOST[:PORT][/PATH]`. An endpoint serves HTTP
/// and WebSockets at the same place, so `ws` means the same as `http`, and `wss` as `https`.
///
/// The user and the password are percent-decoded, and sent by basic authentication (RFC 7617).
/// Printing, serialising and comparing leave both out, because a user name may be a token too.
#[derive(Clone, serde::Deserialize)]
#[serde(try_from = "String")]
pub struct EndpointUrl {
    /// The URL with the scheme `http` or `https`, and without the credentials.
    public: String,
    /// The same URL with the scheme `ws` or `wss`.
    socket: Uri,
    /// `USER:PASSWORD` or `USER`, as it was written.
    credentials: Option<String>,
}

/// Why a text is no [`EndpointUrl`]. It never quotes the text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("expected a URL such as http://HOST:9401 or https://HOST: {0}")]
pub struct InvalidUrl(&'static str);

impl EndpointUrl {
    /// Returns the URL for HTTP, without the credentials.
    pub fn as_str(&self) -> &str {
        &self.public
    }

    /// Returns the host's name or address. An IPv6 address keeps its brackets.
    pub fn host(&self) -> &str {
        self.socket.host().unwrap_or_default()
    }

    /// Returns the URL of the file `name` below this URL's path, without the credentials.
    pub fn join(&self, name: &str) -> String {
        let (folder, query) =
            self.public.split_at(self.public.find('?').unwrap_or(self.public.len()));
        format!("{}/{name}{query}", folder.trim_end_matches('/'))
    }

    /// Returns whether the URL has a user or a password, and so must not be given to strangers.
    pub fn has_credentials(&self) -> bool {
        self.credentials.is_some()
    }

    /// Returns the value of the header `Authorization`, if the URL has credentials.
    pub fn authorization(&self) -> Option<String> {
        let written = self.credentials.as_ref()?;
        let mut pair: Vec<u8> = percent_encoding::percent_decode_str(written).collect();
        if !written.contains(':') {
            pair.push(b':');
        }
        Some(format!("Basic {}", data_encoding::BASE64.encode(&pair)))
    }

    /// Returns the whole URL with its credentials, for a private file or a
    /// [`Connection`](crate::Connection). Never print it.
    pub fn expose_secret(&self) -> String {
        match &self.credentials {
            Some(credentials) => self.public.replacen("://", &format!("://{credentials}@"), 1),
            None => self.public.clone(),
        }
    }

    pub(crate) fn socket(&self) -> &Uri {
        &self.socket
    }
}

impl FromStr for EndpointUrl {
    type Err = InvalidUrl;

    fn from_str(text: &str) -> Result<EndpointUrl, InvalidUrl> {
        if text.len() > BYTES_MAX {
            return Err(InvalidUrl("it is too long"));
        }
        let (scheme, rest) = text.split_once("://").unwrap_or_default();
        let (http, ws) = match scheme.to_ascii_lowercase().as_str() {
            "http" | "ws" => ("http", "ws"),
            "https" | "wss" => ("https", "wss"),
            _ => return Err(InvalidUrl("it must begin with http://, https://, ws:// or wss://")),
        };
        let (credentials, place) = rest.rsplit_once('@').unwrap_or(("", rest));
        // By the standard, these end the host. Half of a password would be dialled and printed.
        if credentials.contains(['/', '?', '#']) {
            return Err(InvalidUrl(
                "write / ? # in a password as %2F %3F %23, and an at sign in a path as %40",
            ));
        }
        let place = place.split('#').next().unwrap_or_default();
        let socket = format!("{ws}://{place}")
            .parse::<Uri>()
            .ok()
            .filter(|url| place.is_ascii() && url.host().is_some_and(|host| !host.is_empty()))
            .ok_or(InvalidUrl("its host or its path is invalid"))?;
        // The parser silently ignores a port that is out of range.
        if socket.port().is_none() && socket.authority().map(|all| all.as_str()) != socket.host() {
            return Err(InvalidUrl("its port must be a number up to 65535"));
        }
        let credentials = (!credentials.is_empty()).then(|| credentials.to_owned());
        Ok(EndpointUrl { public: format!("{http}://{place}"), socket, credentials })
    }
}

impl TryFrom<String> for EndpointUrl {
    type Error = InvalidUrl;

    fn try_from(text: String) -> Result<EndpointUrl, InvalidUrl> {
        text.parse()
    }
}

impl From<SocketAddr> for EndpointUrl {
    /// Returns the URL of a plain HTTP endpoint at `address`.
    fn from(address: SocketAddr) -> EndpointUrl {
        format!("http://{address}").parse().expect("a socket address is a host and a port")
    }
}

impl PartialEq for EndpointUrl {
    fn eq(&self, other: &EndpointUrl) -> bool {
        self.socket == other.socket
    }
}

impl Eq for EndpointUrl {}

impl fmt::Display for EndpointUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.public)
    }
}

impl fmt::Debug for EndpointUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.public)
    }
}

impl serde::Serialize for EndpointUrl {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.public)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_are_sent_and_never_shown() {
        // The first two are the examples of RFC 7617.
        for (credentials, sent) in [
            ("Aladdin:open%20sesame", "QWxhZGRpbjpvcGVuIHNlc2FtZQ=="),
            ("test:123£", "dGVzdDoxMjPCow=="),
            ("a:b@c", "YTpiQGM="),
            ("token", "dG9rZW46"),
        ] {
            let url: EndpointUrl = format!("WSS://{credentials}@[::1]:8/a/?b").parse().unwrap();
            let stored: EndpointUrl = url.expose_secret().parse().unwrap();
            assert_eq!(stored.authorization(), Some(format!("Basic {sent}")));
            for shown in [url.to_string(), format!("{url:?}"), serde_json::json!(url).to_string()] {
                assert_eq!(shown.trim_matches('"'), "https://[::1]:8/a/?b");
            }
            assert_eq!(url.join("metrics"), "https://[::1]:8/a/metrics?b");
        }
    }

    #[test]
    fn a_url_that_could_be_misread_is_refused() {
        for text in [
            "host:9401",
            "ftp://host",
            "http://",
            "http://:80",
            "http://a b",
            "http://host:99999",
            "http://ann:sesame",
            "http://ann:12/34@host",
            "http://ann:12#34@host",
        ] {
            assert!(text.parse::<EndpointUrl>().is_err(), "{text}");
        }
    }
}
