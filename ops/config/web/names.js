// International domain names, as people write them.

const domains = /(?:[a-z0-9_-]{1,63}\.){1,20}[a-z0-9-]{2,63}/gi;
const likeLatin = /[\p{Script=Cyrillic}\p{Script=Greek}\p{Script=Armenian}\p{Script=Cherokee}]/u;

/** A name that could pass for a Latin one keeps its ASCII form, so that a forged sender stands out. */
function decoded(name) {
  if (!/xn--/i.test(name)) return name;
  try {
    const result = globalThis.punycode.toUnicode(name.toLowerCase());
    const fromFirstOdd = result.split('.').filter((_, index, labels) =>
      labels.slice(0, index + 1).some((each) => likeLatin.test(each))
    );
    const isSameName = new URL(`http://${result}`).hostname === name.toLowerCase();
    return isSameName && !/\p{Script=Latin}/u.test(fromFirstOdd.join('')) ? result : name;
  } catch {
    // The name is not valid, or the library is not installed.
    return name;
  }
}

/** For a search: the domain of an address, or whole labels of a domain, as the node stores them. */
export const encoded = (name) =>
  /\P{ASCII}/u.test(name ?? '') && globalThis.punycode
    ? globalThis.punycode.toASCII(name.trim().toLowerCase().normalize())
    : name;

export const readable = (text) => /xn--/i.test(text) ? text.replace(domains, decoded) : text;
