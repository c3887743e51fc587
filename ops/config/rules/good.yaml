# Signs of good mail. A sender can forge them, so their weights are small.

_text.quote:
  in: text
  words: ['wrote:|writes:|schrieb:|escribió:', a écrit, original|forwarded message, forwarded by]

good.reply:
  summary: The message refers to an earlier one and quotes it
  weight: -1.5
  cause: conversation
  when: _thread.reference and _text.quote

good.patch:
  summary: The text contains a patch
  weight: -1.5
  cause: conversation
  in: text
  words: ['@@ -', diff --git|-u, 'signed-off-by:']

good.signed:
  summary: The message has a PGP or S/MIME signature, which was not verified
  weight: -1
  cause: conversation
  in: part
  words: [application/pgp-signature, pkcs7-signature, multipart/encrypted]
