package pgd

import (
	"context"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/query/diag"
)

// The statements that change views are the one true transaction. After BEGIN each is only tried, on top of those before it, and COMMIT
// applies them all in one step. Tools replace a view by three of them.

// maxPendingViews bounds the statements of such a transaction, since each is tried again with every later one.
const maxPendingViews = 100

var (
	errAfterPendingViews = stateError{
		invalid("the transaction has changed views, which this statement would not see before COMMIT").WithHint("send COMMIT first"), stateActiveTransaction,
	}
	errManyPendingViews = diag.New(diag.Limit, diag.Span{}, "a transaction changes views at most %d times", maxPendingViews).WithHint("send COMMIT in between")
)

// waitsForCommit says whether a statement takes effect only with the COMMIT of its transaction.
func (c *conn) waitsForCommit(st *statement) bool {
	return st.outline.ChangesViews && c.tx.open && !c.settings.isOn(commitEachWriteSetting)
}

// commitViews applies the statements that have waited.
func (c *conn) commitViews() error {
	pending := c.tx.views
	if len(pending) == 0 {
		return nil
	}
	session, err := c.identify(false)
	if err != nil {
		return err
	}
	last := pending[len(pending)-1]
	req := api.Request{Base: c.base, Text: last.Text, Dialect: last.Dialect, EarlierViews: pending[:len(pending)-1]}
	return c.describing(func(ctx context.Context) error {
		_, err := session.Query(ctx, req, new(firstColumn))
		c.seen.Join(consistency.Of(ctx).Token())
		return err
	})
}
