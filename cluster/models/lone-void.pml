/* Two members without etcd decide one term. The holder votes for the take-over, and the owner may go on alone at any time.
 *
 * The holder's vote needs both members. Each of its calls is one step, and it may begin again after any of them.
 * That covers crashes and lost answers. A call to the owner that has timed out can arrive later.
 * The owner stores its void in an own register, which each of its answers contains.
 * With the two roles exchanged, this is also the model of a holder that takes over alone.
 *
 * Promise: the owner and the holder never both get the term.
 *
 * twin NO_RECORD: the owner goes on alone without storing that
 * twin IGNORES_TABLE: the owner goes on alone although it has stored a take-over
 * twin NOT_ATOMIC: the owner stores a table between its reading and its void
 * twin NO_RECHECK: the holder does not compare the own registers in the last answer
 * twin VERDICT_WINS: a take-over in the table counts before the copied void
 * goal HOLDER_WINS: the holder gets the term, and the owner then learns that
 * goal OWNER_WINS: the holder completes its vote, and learns of the void
 */
#define STAMP_LAST 4
#ifdef VERDICT_WINS
#define takesOver(table, isVoid) table.isTakenOver
#else
#define takesOver(table, isVoid) (table.isTakenOver && !table.hasVoid && !isVoid)
#endif

typedef Table { byte stamp; bit isTakenOver; bit hasVoid }
Table atOwner, atHolder, proposed, late;
/* The owner's own register, and its value in the answer that began the vote. */
bit isVoid, wasVoid;
bit ownerHas, holderHas;

inline copy(to, from) { to.stamp = from.stamp; to.isTakenOver = from.isTakenOver; to.hasVoid = from.hasVoid }
inline store(disk, table) { if :: disk.stamp < table.stamp -> copy(disk, table) :: else fi }
inline check() { assert(!(ownerHas && holderHas)) }

active proctype holder() {
    byte last;
end_begin:
    atomic {
        last < STAMP_LAST; last++;
        if :: atOwner.stamp > atHolder.stamp -> copy(proposed, atOwner) :: else -> copy(proposed, atHolder) fi;
        wasVoid = isVoid;
        proposed.stamp = last; proposed.isTakenOver = 1; proposed.hasVoid = proposed.hasVoid | wasVoid
    }
    do
    :: d_step { store(atHolder, proposed) }
    :: atomic { copy(late, proposed); goto end_begin }
    :: atomic {
        store(atOwner, proposed);
#ifndef NO_RECHECK
        if :: isVoid != wasVoid -> goto end_begin :: else fi;
#endif
        break
    }
    od;
    atomic {
        store(atHolder, proposed);
        holderHas = holderHas || takesOver(proposed, 0);
        check();
#ifdef OWNER_WINS
        assert(holderHas);
#endif
        goto end_begin
    }
}

active proctype network() {
end:
    do :: d_step { late.stamp > atOwner.stamp -> store(atOwner, late) } od
}

inline void() {
#ifndef NO_RECORD
    isVoid = 1;
#endif
    ownerHas = 1; check()
}

active proctype owner() {
    if
#ifdef IGNORES_TABLE
    :: d_step { void() }
#endif
#ifdef NOT_ATOMIC
    :: !takesOver(atOwner, isVoid) -> d_step { void() }
#endif
    :: d_step { !takesOver(atOwner, isVoid) -> void() }
    :: takesOver(atOwner, isVoid) ->
#ifdef HOLDER_WINS
        assert(!holderHas);
#endif
        skip
    fi
}
