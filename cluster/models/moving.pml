/*
 * A message moves from a giver to a receiver, which may crash, freeze or be cut off at any time. The giver may take
 * the receiver for dead at any time, too. It holds a majority, and does not fail.
 *
 * Only one of giver, receiver and the receiver's holder gets the message, and it is never lost. `take-over.pml` shows
 * that the receiver and its holder do not both deliver. The receiver copies nothing after the giver has asked the holder,
 * unless it lives until its claim: a second death can double the message.
 *
 * twin NO_CLAIM: the receiver delivers what it has stored
 * twin NO_QUESTION: the giver takes the message back without asking the holder
 * twin NO_WAIT: the giver takes it back while the holder has a copy
 * twin EARLY_CLAIM: the receiver claims the message before it has stored it
 * goal TAKEN_BACK: the giver delivers, and the receiver drops what it had stored
 * goal TAKEN_OVER: the holder delivers, and the giver deletes the message
 */

mtype = { none, marked, deleted, takenBack, stored, claimed, dropped, copy, lateCopy, takenOver };

mtype giver = marked, receiver = none, holder = none;
/* The holder's last answer. It may be out of date when the giver acts on it. */
mtype answer = marked;

active proctype world() {
end:
    do
    :: atomic {
        if
        :: receiver == none -> receiver = stored
        :: receiver == stored && holder == none -> holder = (answer == none -> lateCopy : copy)
#ifdef NO_CLAIM
        :: receiver == stored -> receiver = claimed
#endif
#ifdef EARLY_CLAIM
        :: receiver == none && giver == marked -> giver = deleted
#endif
        /* The claim arrives. Its answer may be lost, so it is a step of its own. */
        :: receiver == stored && giver == marked -> giver = deleted
        :: receiver == stored && giver == deleted -> receiver = claimed
        :: receiver == stored && giver == takenBack -> receiver = dropped
        :: holder == copy -> holder = takenOver
        :: giver == marked -> answer = holder
#ifdef NO_QUESTION
        :: giver == marked -> giver = takenBack
#endif
#ifdef NO_WAIT
        :: giver == marked && answer == copy -> giver = takenBack
#endif
        :: giver == marked && answer == none -> giver = takenBack
        :: giver == marked && answer == takenOver -> giver = deleted
        fi;
        assert(giver != takenBack || receiver != claimed && holder != takenOver);
        assert(giver != deleted || receiver == stored || receiver == claimed);
#ifdef TAKEN_BACK
        assert(receiver != dropped);
#endif
#ifdef TAKEN_OVER
        assert(giver != deleted || answer != takenOver);
#endif
    }
    od
}
