/* Fixed shares of one connection while the members change: A and B are members, C joins, and the list changes again.
 *
 * Each list of members gives the connection to any one of its members. A node may skip a list, and may crash.
 *
 * twin NEW_AT_ONCE: a node uses the newest list alone, without confirmations
 * twin CONFIRMS_WHILE_OPEN: a node confirms a list before it has closed the connection
 * twin CONFIRMS_UNSTORED: a node confirms a list that a crash can make it forget
 * twin FORGETS_BETWEEN: a node remembers only the last confirmed list and the newest one
 * twin JOINS_WITH_SHARE: a new member takes its share without confirmations
 * goal MOVED: the connection moves to a new member
 */
#define NODES 3
#define LISTS 3 /* 0: A and B. 1: A, B and C. 2: another change that keeps all three */

byte holder[LISTS];
byte newest = 0;

/* Each node's current list, and whether an earlier list that still binds it denies it the connection. */
byte list[NODES];
bool denied[NODES];
bool settled[NODES];
byte storedList[NODES];
bool storedDenied[NODES];
bool open[NODES];
/* One bit for each member that has confirmed the node's current list. */
byte confirmed[NODES];

#define isMember(node) (node < 2 || list[node] > 0)
#define mayConnect(node) (holder[list[node]] == node && !denied[node])

inline choose(index, last) {
    if
    :: holder[index] = 0
    :: holder[index] = 1
    :: last == 2 -> holder[index] = 2
    fi
}

proctype member(byte me) {
    byte other;
end:
    do
    :: d_step { mayConnect(me) && !open[me] ->
        open[me] = true;
        assert(open[0] + open[1] + open[2] <= 1);
#ifdef MOVED
        assert(me != 2);
#endif
    }
    :: d_step { open[me] -> open[me] = false }
    :: d_step { list[me] < newest ->
#if defined(NEW_AT_ONCE)
        skip;
#elif defined(FORGETS_BETWEEN)
        denied[me] = denied[me] || (settled[me] && holder[list[me]] != me);
#elif defined(JOINS_WITH_SHARE)
        denied[me] = isMember(me) && !mayConnect(me);
#else
        denied[me] = !mayConnect(me);
#endif
        list[me] = newest; settled[me] = false; confirmed[me] = 0
    }
    :: d_step { storedList[me] = list[me]; storedDenied[me] = denied[me] }
    :: d_step { /* a crash */
        list[me] = storedList[me]; denied[me] = storedDenied[me]; open[me] = false; confirmed[me] = 0
    }
    :: atomic { list[me] > 0 ->
        if :: other = 0 :: other = 1 :: other = 2 fi;
        if
#if defined(CONFIRMS_UNSTORED)
        :: list[other] == list[me] && (!open[other] || holder[list[me]] == other) ->
#elif defined(CONFIRMS_WHILE_OPEN)
        :: storedList[other] == list[me] ->
#else
        :: storedList[other] == list[me] && (!open[other] || holder[list[me]] == other) ->
#endif
            confirmed[me] = confirmed[me] | (1 << other)
        :: else
        fi;
        other = 0;
        if
        :: confirmed[me] == 7 -> denied[me] = false; settled[me] = true
        :: else
        fi
    }
    od
}

init {
    atomic {
        choose(0, 1); choose(1, 2); choose(2, 2);
        settled[0] = true; settled[1] = true; settled[2] = true;
        run member(0); run member(1); run member(2)
    }
    newest = 1;
    newest = 2
}
