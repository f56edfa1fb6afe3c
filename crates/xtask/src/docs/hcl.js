// Highlights HCL, which mdBook's copy of highlight.js lacks. mdBook loads this file after it has highlighted the page.
hljs.registerLanguage("hcl", () => {
  const interpolation = { className: "subst", begin: /\$\{/, end: /\}/ };
  const string = { className: "string", begin: /"/, end: /"/, contains: [hljs.BACKSLASH_ESCAPE, interpolation] };
  interpolation.contains = [string];

  return {
    aliases: ["terraform"],
    keywords: { keyword: "for in if", literal: "true false null" },
    contains: [
      hljs.HASH_COMMENT_MODE,
      hljs.C_LINE_COMMENT_MODE,
      hljs.C_BLOCK_COMMENT_MODE,
      string,
      hljs.END_SAME_AS_BEGIN({ className: "string", begin: /<<-?(\w+)$/, end: /^ *(\w+)$/, contains: [interpolation] }),
      // The type of a block, and the name of an attribute.
      { className: "keyword", begin: /^ *[\w-]+(?=( +"[^"]*")* *\{)/ },
      { className: "attr", begin: /\b[\w-]+(?= *=[^=>])/ },
      hljs.NUMBER_MODE,
    ],
  };
});

document.querySelectorAll("code.language-hcl, code.language-terraform").forEach((block) => hljs.highlightBlock(block));
