package pgd

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

// transaction is what a client takes for one: the statements from BEGIN on, or else those up to a Sync. Each statement takes effect at once.
// What can be kept of PostgreSQL's behaviour is: an error stops all that follows, and settings go back. A write cannot. So one after
// BEGIN is refused, unless the client has declared that it knows, and to roll it back is an error even then. Changes of views are
// the exception; see view.go.
type transaction struct {
	open, failed bool
	writes       int
	brokenOff    bool // the write that is failing may have changed something
	savepoints   []savepoint
	lastPortal   uint64              // the serial of the newest portal before it
	parts        *diff.Parts         // of its COPYs; nil before the first
	views        []api.ViewStatement // which wait for COMMIT
}

type savepoint struct {
	name       string
	writes     int
	views      int
	lastPortal uint64
	layers
}

const maxSavepoints = 100

var (
	errFailedTransaction = stateError{invalid("a statement of the transaction has failed, so no more are run").WithHint("send ROLLBACK"), stateFailedTransaction}
	errReadOnly          = stateError{invalid("the statement changes something, and the transaction is read-only"), stateReadOnly}
	errNoTransaction     = stateError{invalid("a savepoint needs a transaction").WithHint("send BEGIN first"), stateNoTransaction}

	errWriteInTransaction = stateError{
		invalid("a write inside BEGIN is refused, because it could not be rolled back; use autocommit, or declare %s", commitEachWriteSetting).
			WithHint("nothing was changed. Turn on the driver's autocommit. Or, if each write may commit at once, %s", declaring(commitEachWriteSetting)),
		stateActiveTransaction,
	}
	errNoIsolation = unsupported("a write under REPEATABLE READ or SERIALIZABLE is refused, because Muster has no such isolation; use READ COMMITTED, or declare %s", ignoreLocksSetting).
			WithHint("nothing was changed. If other connections may change the rows meanwhile, %s", declaring(ignoreLocksSetting))
)

func (t *transaction) status() byte {
	switch {
	case t.failed:
		return 'E'
	case t.open:
		return 'T'
	}
	return 'I'
}

// failTransaction follows the report of an error. Without BEGIN, the error is the transaction's end.
func (c *conn) failTransaction() {
	if c.tx.brokenOff {
		c.tx.writes, c.tx.brokenOff = c.tx.writes+1, false
	}
	if c.tx.failed = c.tx.open; !c.tx.open {
		c.lasting = c.before
		c.closeQueriesAfter(c.tx.lastPortal)
	}
}

// whatStays is the detail of an error, or empty if nothing was written.
func (t *transaction) whatStays() string {
	var stays []string
	if t.writes > 0 {
		stays = append(stays, phrase.Counted(uint64(t.writes), "write")+" before this took effect")
	}
	if t.brokenOff {
		stays = append(stays, "this statement may have taken effect, whole or in part")
	}
	if stays == nil {
		return ""
	}
	return "Muster has no transactions, so nothing is undone: " + strings.Join(stays, ", and ") + "."
}

func (c *conn) begin() {
	if c.tx.open {
		c.warn("", diag.Warning{Msg: "a transaction has begun already"})
		return
	}
	c.tx.open = true
}

// partsOfTransaction makes the COPYs from BEGIN on one load. It returns nil outside of a transaction.
func (c *conn) partsOfTransaction() *diff.Parts {
	if c.tx.open && c.tx.parts == nil {
		c.tx.parts = diff.NewParts(c.account)
	}
	return c.tx.parts
}

func (c *conn) commit() (tag string, _ error) {
	if c.tx.failed {
		return c.rollBack()
	}
	err := c.commitViews()
	if err != nil {
		c.lasting = c.before
	}
	c.endTransaction()
	return "COMMIT", err
}

func (c *conn) rollBack() (tag string, _ error) {
	c.lasting = c.before
	c.closeQueriesAfter(c.tx.lastPortal)
	writes := c.tx.writes
	c.endTransaction()
	return "ROLLBACK", cannotUndo(writes)
}

func cannotUndo(writes int) error {
	if writes == 0 {
		return nil
	}
	return unsupported("nothing was rolled back: Muster has no transactions, and what %s changed stays", phrase.Counted(uint64(writes), "write")).
		WithHint("undo it with statements of your own; turn on the driver's autocommit")
}

func (c *conn) endTransaction() {
	c.closePortalsIf(func(p *portal) bool { return !p.holds })
	c.tx.parts.Close()
	c.tx = transaction{lastPortal: c.lastPortal}
	c.settings, c.before = c.lasting, c.lasting
}

func (c *conn) setSavepoint(name string) error {
	if !c.tx.open {
		return errNoTransaction
	}
	if len(c.tx.savepoints) >= maxSavepoints || len(name) > maxSettingBytes {
		return diag.New(diag.Limit, diag.Span{}, "a transaction has at most %d savepoints, with names of at most %d bytes", maxSavepoints, maxSettingBytes)
	}
	c.tx.savepoints = append(c.tx.savepoints, savepoint{name, c.tx.writes, len(c.tx.views), c.lastPortal, c.layers})
	return nil
}

// cutSavepoints forgets the savepoints behind the newest of a name, which is then the last.
func (c *conn) cutSavepoints(name string) error {
	if !c.tx.open {
		return errNoTransaction
	}
	for i, point := range slices.Backward(c.tx.savepoints) {
		if point.name == name {
			c.tx.savepoints = c.tx.savepoints[:i+1]
			return nil
		}
	}
	return stateError{invalid("there is no savepoint %s", phrase.Short(name)), stateNoSavepoint}
}

func (c *conn) releaseSavepoint(name string) error {
	err := c.cutSavepoints(name)
	if err == nil {
		c.tx.savepoints = c.tx.savepoints[:len(c.tx.savepoints)-1]
	}
	return err
}

func (c *conn) rollBackTo(name string) error {
	if err := c.cutSavepoints(name); err != nil {
		return err
	}
	point := c.tx.savepoints[len(c.tx.savepoints)-1]
	c.layers, c.tx.failed = point.layers, false
	c.tx.views = c.tx.views[:point.views]
	c.closeQueriesAfter(point.lastPortal)
	return cannotUndo(c.tx.writes - point.writes)
}
