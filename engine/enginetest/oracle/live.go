package oracle

import "github.com/musterdb/muster/query/ast"

// SetClock makes an instant the newest stamp, also an earlier one: a clock that ran ahead is set back.
func (db *DB) SetClock(nowMS int64) { db.newest = nowMS }

// Members returns who is in a live segment with a condition under a clock, in byte order. The contacts for which a value
// overflows are undecided: the oracle skips nothing, so it cannot tell whether that value is needed.
func (db *DB) Members(where ast.Expr, clockMS int64) (members, undecided []string, err error) {
	c := &compiler{db: db, now: clockMS, clock: clockMS, live: true}
	cond, err := c.condition(where, scope{})
	if err != nil {
		return nil, nil, err
	}
	for _, en := range c.contacts().rows(clockMS) {
		if in := cond.ev(en).isTrue(); en.err != nil {
			undecided = append(undecided, en.c.id)
		} else if in {
			members = append(members, en.c.id)
		}
	}
	return members, undecided, nil
}
