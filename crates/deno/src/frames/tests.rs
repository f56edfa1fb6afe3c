use super::*;
use serde_json::json;

/// The frames of `output`, which must not depend on how the pipe cuts it.
fn decode_frames(output: &str) -> Vec<Frame> {
    let read = |size: usize| {
        let mut decoder = FrameDecoder::new(1 << 20).with_response_predicate(|value| value["id"] == 1);
        let mut frames: Vec<Frame> = output.as_bytes().chunks(size).flat_map(|piece| decoder.push(piece)).collect();
        frames.extend(decoder.finish());
        frames
    };
    let whole = read(output.len().max(1));
    for size in [1, 2, 3, 7, 64] {
        assert_eq!(read(size), whole, "cut every {size} bytes");
    }
    whole
}

fn stray(text: &str) -> Frame {
    Frame::Stray(text.into())
}

fn expect_malformed(frame: &Frame) -> (&str, &str) {
    match frame {
        Frame::Malformed { line, reason, .. } => (line, reason),
        other => panic!("not broken: {other:?}"),
    }
}

#[test]
fn splits_values_regardless_of_line_breaks() {
    let output = "\n{\"id\":1}\r\n\n{\"id\":2} {\"id\":3}{\"id\":\n 4,\n \"result\": {\n  \"a\": [1, -2.5e3, true, null, \"}\\\"\"]\n }\n}\n[{\"id\":5}]";
    let values = [
        json!({"id": 1}),
        json!({"id": 2}),
        json!({"id": 3}),
        json!({"id": 4, "result": {"a": [1, serde_json::from_str::<Value>("-2.5e3").unwrap(), true, null, "}\""]}}),
        json!([{"id": 5}]),
    ];
    assert_eq!(decode_frames(output), values.map(Frame::Value));
}

#[test]
fn numbers_stay_exact() {
    let value = decode_frames("{\"n\":0.1000000000000000055511151231257827,\"m\":123456789012345678901234567890}\n");
    let Frame::Value(value) = &value[0] else { panic!() };
    assert_eq!(value["n"].to_string(), "0.1000000000000000055511151231257827");
    assert_eq!(value["m"].to_string(), "123456789012345678901234567890");
}

#[test]
fn separates_stray_lines_from_messages() {
    let output = "hello\n[INFO] starting\n{\"id\":1}\nbetween {\n{\"id\":2} behind\nend";
    assert_eq!(
        decode_frames(output),
        [
            stray("hello"),
            stray("[INFO] starting"),
            Frame::Value(json!({"id": 1})),
            stray("between {"),
            Frame::Value(json!({"id": 2})),
            stray("behind"),
            stray("end"),
        ]
    );
}

#[test]
fn printed_objects_are_stray() {
    assert_eq!(decode_frames("{ a: 1 }\n{\"id\":1}\n"), [stray("{ a: 1 }"), Frame::Value(json!({"id": 1}))]);
    // Stray output must not swallow the next response.
    assert_eq!(decode_frames("{\n{\"id\":1}\n"), [stray("{"), Frame::Value(json!({"id": 1}))]);
    assert_eq!(
        decode_frames("{\n  a: {\n    b: 1\n  }\n}\n{\"id\":1}\n"),
        [stray("{"), stray("a: {"), stray("b: 1"), stray("}"), stray("}"), Frame::Value(json!({"id": 1}))]
    );
}

#[test]
fn finds_response_after_unterminated_text() {
    let response = json!({"jsonrpc": "2.0", "id": 1, "result": {"a": "b"}});
    assert_eq!(decode_frames(&format!("Loading... {response}\n")), [stray("Loading..."), Frame::Value(response)]);
}

#[test]
fn recovers_response_after_unclosed_value() {
    let response = r#"{"jsonrpc":"2.0","id":1,"result":{"id":"x"}}"#;
    let value = || Frame::Value(serde_json::from_str(response).unwrap());
    for before in ["{\"a\":", "[", "{\"jsonrpc\":\"2.0\"", "{\"id\":7,\"result\":{", "[1,"] {
        assert_eq!(decode_frames(&format!("{before}\n{response}\n")), [stray(before), value()], "{before}");
        assert_eq!(decode_frames(&format!("{before}\n{response}")), [stray(before), value()], "{before}, at the end");
        assert_eq!(
            decode_frames(&format!("{before}{response}\n")),
            [stray(before), value()],
            "{before}, on the same line"
        );
    }
    let pretty = format!("{{\n  \"a\": [\n{response}\r\nafter\n");
    assert_eq!(decode_frames(&pretty), [stray("{"), stray("  \"a\": ["), value(), stray("after")]);
    // A response that is not awaited may be part of a value.
    let part = "[{\"id\":1},\n{\"jsonrpc\":\"2.0\",\"id\":2}\n]";
    assert_eq!(decode_frames(part), [Frame::Value(serde_json::from_str(part).unwrap())]);
}

#[test]
fn reports_stray_line_inside_response() {
    let frames = decode_frames("{\n  \"jsonrpc\": \"2.0\",\nDEBUG: here\n  \"id\": 1}\n{\"id\":2}\n");
    assert_eq!(expect_malformed(&frames[0]), ("DEBUG: here", "key must be a string"));
    assert_eq!(frames.last(), Some(&Frame::Value(json!({"id": 2}))));
}

#[test]
fn reports_malformed_responses() {
    let line = "{\"jsonrpc\":\"2.0\",\"id\":1,\"result\":{undefined}}";
    assert_eq!(expect_malformed(&decode_frames(&format!("{line}\n"))[0]), (line, "key must be a string"));
    let line = "{\"id\":1,\"result\":01}";
    assert_eq!(expect_malformed(&decode_frames(&format!("{line}\n"))[0]), (line, "invalid number"));
    let line = "{\"id\":1,\"result\":\"two\nlines\"}";
    assert_eq!(expect_malformed(&decode_frames(&format!("{line}\n"))[0]).0, "{\"id\":1,\"result\":\"…");
    let line = "{\"id\":1,\"result\":{\"a\":";
    assert_eq!(expect_malformed(&decode_frames(line)[0]), (line, "unexpected end of input"));
    let line = format!("{{\"id\":1,\"result\":[{}1,]}}", "1,".repeat(5000));
    let frames = decode_frames(&line);
    assert_eq!(expect_malformed(&frames[0]).0, format!("…{}1,]}}", "1,".repeat(39)));
}

#[test]
fn redacts_values_in_malformed_response() {
    let line = r#"{"jsonrpc":"2.0","id":"1","result":{"key": "very \"secret\"","other":"hidden",oops} "more" "#;
    let frames = decode_frames(line);
    let shown = r#"{"jsonrpc":"2.0","id":"1","result":{"key": "…","other":"…",oops} "…"#;
    assert_eq!(expect_malformed(&frames[0]).0, shown);
    for (line, shown) in [
        // An unescaped quote ends the string early and inverts all later string boundaries.
        (r#"{"id":1,"result":{"t":"some "quoted" text","x":1,"key":"SECRET"}}"#, r#"{"id":1,"result":{"t":"…"…"#),
        (r#"{"id":1,"result":{"t":"a":"SECRET"}}"#, r#"{"id":1,"result":{"t":"a"…"#),
        (r#"{"id":1,"result":{"t":"a","b", "SECRET"}}"#, r#"{"id":1,"result":{"t":"a","b"…"#),
        (
            r#"{"id":1,"result":{"pin":123456,"n":[12,,7654321,'SECRET']}}"#,
            r#"{"id":1,"result":{"pin":…,"n":[12,,…,'…"#,
        ),
        (r#"{"id":1,"result":{"pin":0123456}}"#, r#"{"id":1,"result":{"pin":…}}"#),
        (r#"{"id":1,"result":{"k":"SEC\xRET","other":true}}"#, r#"{"id":1,"result":{"k":"…"#),
        ("{\"id\":1,\"result\":\"SEC\tRET\"}", r#"{"id":1,"result":"…"#),
        (r#"{"id":1,"result":{can't: 'SECRET'}}"#, r#"{"id":1,"result":{can't: '…"#),
    ] {
        assert_eq!(expect_malformed(&self::decode_frames(&format!("{line}\n"))[0]).0, shown);
    }
    let mut decoder = FrameDecoder::new(1 << 20);
    decoder.push(br#"{"id":1,"result":{"password":"hunter2"#);
    assert_eq!(decoder.partial_excerpt().unwrap(), r#"{"id":1,"result":{"password":"…"#);
}

#[test]
fn excessive_nesting_preserves_surrounding_values() {
    let deep = format!("{}{}", "[".repeat(100_000), "]".repeat(100_000));
    let mut decoder = FrameDecoder::new(1 << 20);
    let frames = decoder.push(format!("{{\"id\":1,\"result\":{{\"state\":{deep},\"id\":\"x\"}}}}\n").as_bytes());
    let Frame::Value(value) = &frames[0] else { panic!("{frames:?}") };
    assert_eq!((&value["id"], &value["result"]["id"]), (&json!(1), &json!("x")));
}

#[test]
fn recovers_id_from_malformed_response() {
    let object = |output: &str| match decode_frames(output).swap_remove(0) {
        Frame::Malformed { object, .. } => object,
        other => panic!("{other:?}"),
    };
    let found = Some("x".to_owned());
    assert_eq!(object("{\"id\":1,\"result\":{\"id\":\"x\",\"state\":\nnoise\n\"a\"}}\n"), found);
    assert_eq!(object("{\"id\":1,\"result\":{\"id\":\"x\",\"state\":01}}\n"), found);
    assert_eq!(object("{\"id\":1,\"result\":{\"state\":01,\"id\":\"x\"}}\n"), None);
    let mut decoder = FrameDecoder::new(1000);
    decoder.push(b"{\"id\":1,\"result\":{\"id\":\"x\",\"state\":[");
    assert_eq!(decoder.partial_object_id(), found);
    assert_eq!(decoder.push("1,".repeat(1000).as_bytes()), [Frame::TooLarge { object: found }]);
}

#[test]
fn truncates_long_stray_lines() {
    let mut decoder = FrameDecoder::new(1 << 20);
    let output = format!("{}{}\n", "x".repeat(2 * STRAY_CHUNK_SIZE), json!({"jsonrpc": "2.0", "id": 1}));
    let mut frames = Vec::new();
    for piece in output.as_bytes().chunks(1000) {
        frames.extend(decoder.push(piece));
        assert!(decoder.buffer.len() <= STRAY_CHUNK_SIZE + 2000);
    }
    assert_eq!(frames.pop(), Some(Frame::Value(json!({"jsonrpc": "2.0", "id": 1}))));
    assert!(matches!(frames[..], [Frame::Stray(_)]), "{} frames", frames.len());
}

#[test]
fn reports_oversized_message_once() {
    let mut decoder = FrameDecoder::new(1000);
    assert_eq!(
        decoder.push(format!("{{\"id\":1,\"result\":\"{}", "x".repeat(2000)).as_bytes()),
        [Frame::TooLarge { object: None }]
    );
    assert_eq!(decoder.push(b"\"}\n{\"id\":2}\n"), []);
    assert!(decoder.buffer.is_empty());
}

#[test]
fn arbitrary_bytes_never_panic() {
    // A small generator of nasty input: pieces of JSON in every order, cut everywhere.
    let pieces: [&[u8]; 14] =
        [b"{", b"}", b"[", b"]", b"\"id\"", b":", b",", b"1", b"\n", b" ", b"\\", b"\"", b"\xFF", b"{\"jsonrpc\""];
    let mut seed = 7u32;
    let mut next = || {
        seed = seed.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        (seed >> 16) as usize
    };
    for _ in 0..20_000 {
        let mut decoder = FrameDecoder::new(64).with_response_predicate(|_| true);
        for _ in 0..next() % 30 {
            decoder.push(pieces[next() % pieces.len()]);
            decoder.partial_excerpt();
        }
        decoder.finish();
    }
}
