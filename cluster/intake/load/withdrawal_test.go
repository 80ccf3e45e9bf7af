package load

import (
	"context"
	"testing"

	"github.com/musterdb/muster/cluster/consent"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// cutOffObserver leaves each write as a crash would: in its shard, but without its choices.
type cutOffObserver struct{ consent.Observer }

func (o cutOffObserver) BeforeWrite(ctx context.Context, sch *schema.Schema, parts []change.Part, isLoad bool) (func() error, error) {
	_, err := o.Observer.BeforeWrite(ctx, sch, parts, isLoad)
	return nil, err
}

func TestRepeatedLoadRecordsAWithdrawalThatWasCutOff(t *testing.T) {
	t.Parallel()
	s := newShop(t, "UPSERT CONTACT '1' SET email = 'a@x.example', ok = TRUE", "UPSERT CONTACT '2' SET email = 'a@x.example', ok = TRUE",
		"CREATE CHANNEL mail ADDRESS email CONSENT (ok)")
	const rows = "id,ok\n1,true\n2,false\n"
	observer := consent.Observer{Node: s.node}
	node.ObserveWrites(s.node, cutOffObserver{observer})
	s.says("COPY contacts FROM '" + s.file("first.csv", rows) + "'")
	s.is("COUNT REACHABLE BY mail", "1")
	node.ObserveWrites(s.node, observer)
	s.says("COPY contacts FROM '"+s.file("second.csv", rows)+"'", "2 unchanged")
	s.is("COUNT REACHABLE BY mail", "0")
}
