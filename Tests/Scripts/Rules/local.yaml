# The operator's rules for messages.txt.
local.words: {weight: 1, in: text, words: [blue|green tea, günstig, "don't wait"], at-least: 2}
local.header: {weight: 1, header: X-Shop, pattern: '^b[äa]r \d+$'}
local.backtracking: {weight: 1, header: X-Shop, pattern: '^(a+)+$'}
local.url: {weight: 1, in: link-host, domains: bücher.test}
local.part: {weight: 1, in: part, pattern: '\.ics$'}
local.meta: {weight: 1, when: local.header + local.url + has(X-Other) >= 2 and not local.part or count(local.words) = 3}
header.high-priority: {weight: 1, mode: off, when: 1}
brands: {Town Savings: townsavings.test}
