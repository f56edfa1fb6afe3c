//! Recovers the object ID from a truncated or malformed response.

use super::excerpt::end_of_string;
use crate::object_id;

const ID_PATH: [&[u8]; 2] = [br#""result""#, br#""id""#];

/// Finds `result.id`, the ID of a created object, in the start of a message.
pub(crate) fn find_object_id(head: &[u8]) -> Option<String> {
    // The path to the current value: one quoted field name per open object, and an empty name per open array.
    let mut names: Vec<&[u8]> = Vec::new();
    let mut index = 0;

    while let Some(&byte) = head.get(index) {
        let mut next = index + 1;
        match byte {
            b'"' => {
                next = end_of_string(head, index);
                let token = &head[index..next];
                match head[next..].trim_ascii_start().first() {
                    // A string that precedes a colon is a field name.
                    Some(b':') => *names.last_mut()? = token,
                    // The string may be truncated.
                    None => return None,
                    Some(_) if names == ID_PATH => {
                        return serde_json::from_slice(token).ok();
                    }
                    Some(_) => {}
                }
            }
            b'-' | b'0'..=b'9' if names == ID_PATH => {
                // A numeric ID is only known to be complete if a delimiter follows it.
                let length = head[index..].iter().position(|byte| matches!(byte, b',' | b'}'))?;
                let number = serde_json::from_slice(&head[index..index + length]).ok()?;
                return object_id::parse(&number);
            }
            b'{' | b'[' => names.push(b""),
            b'}' | b']' => {
                names.pop();
            }
            _ => {}
        }
        index = next;
    }

    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recovers_only_complete_result_id() {
        let id = |text: &str| find_object_id(text.as_bytes());
        assert_eq!(id(r#"{"jsonrpc":"2.0","id":"1","result":{"id":"a\"b","state":{"#), Some("a\"b".to_owned()));
        assert_eq!(id(r#"{"result": { "state": {"id": "no"}, "id" : "x" "#), None, "it may go on");
        assert_eq!(id(r#"{"result": { "state": [{"id": "no"}], "id" : "x" ,"#), Some("x".to_owned()));
        assert_eq!(id(r#"{"id":"1","result":{"state":{"id":"no"},"#), None);
        assert_eq!(id(r#"{"id":"1","error":{"id":"no"},"#), None);
        assert_eq!(id(r#"{"result":[{"id":"no"},"#), None);
        assert_eq!(id(r#"{"result":{"id":5,"#), Some("5".to_owned()));
        assert_eq!(id(r#"{"result":{"id":5"#), None, "more digits may follow");
        assert_eq!(id(r#""loose": "text" ]]"#), None);
    }
}
