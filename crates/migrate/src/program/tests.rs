use super::*;

/// Checks that the program has a fragment in YAML, Python, TypeScript and PCL. Line breaks count as spaces.
fn assert_prints(declaration: Declaration, fragments: [&str; 4]) {
    let import = Import { package: "cloud".into(), identifier: "cloud".into() };
    let program = Program { imports: vec![import], declarations: vec![declaration], ..Program::default() };

    let languages = [Language::Yaml, Language::Python, Language::TypeScript];
    let sources = languages.map(|language| language.project_files("app", &program).unwrap().remove(0).1);
    for (source, fragment) in sources.into_iter().chain([pcl_source(&program, &[])]).zip(fragments) {
        let line = source.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(line.contains(fragment), "{fragment} is not in:\n{source}");
    }
}

#[test]
fn prints_expressions() {
    let input = || Expression::Identifier("port".into());
    let result = OutputReference {
        resource: "found".into(),
        path: vec![Accessor::Property("format".into())],
        is_optional: false,
    };

    for (expression, fragments) in [
        (Expression::String("${a}".into()), ["$${a}", r#""${a}""#, r#""${a}""#, r#""$${a}""#]),
        (Expression::String("no".into()), [r#""no""#; 4]),
        (
            Expression::Template(vec![Expression::String("$".into()), input()]),
            ["$$${port}", r#"concat("$", port)"#, "interpolate`$${port}`", r#""${"$"}${port}""#],
        ),
        (
            Expression::Digits(Box::new(input())),
            ["fn::toJSON: ${port}", "{value:.15g}", "output(port).apply(String)", "toJSON(port)"],
        ),
        (
            Expression::Result(result),
            ["${found.format}", "lambda value: value.format", "(value) => value.format", "found.format"],
        ),
        (
            Expression::File(FileFunction::Text, "a b".into()),
            [
                "fn::readFile: a b",
                r#"Path("a b").read_bytes().decode()"#,
                r#"readFileSync("a b")"#,
                r#"readFile("a b")"#,
            ],
        ),
        (
            Expression::File(FileFunction::Base64Sha256, "a".into()),
            [
                "fn::filebase64sha256: a",
                "import hashlib import pathlib from base64",
                "import * as crypto",
                "filebase64sha256(",
            ],
        ),
    ] {
        let properties = vec![("text".into(), expression)];
        assert_prints(Declaration { token: "cloud:index/a:A".into(), properties, ..Declaration::default() }, fragments);
    }
}

#[test]
fn prints_call_with_comment_and_options() {
    let call = Declaration {
        comments: vec!["a\u{2028}b".into()],
        identifier: "user".into(),
        token: "cloud:iam/getUser:getUser".into(),
        is_call: true,
        has_no_parameters: true,
        provider: Some("east".into()),
        ..Declaration::default()
    };
    let fragments = [
        "# a b user: fn::invoke: function: cloud:iam/getUser:getUser options: provider: ${east}",
        "# a b user = cloud.iam.get_user_output(opts=pulumi.InvokeOutputOptions(provider=east))",
        "// a b const user = cloud.iam.getUserOutput({ provider: east });",
        r#"// a b user = invoke("cloud:iam/getUser:getUser", {}, { provider = east })"#,
    ];
    assert_prints(call, fragments);
}
