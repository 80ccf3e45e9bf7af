package trigger

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/schema"
)

// slowCatalog takes one save at a time, and a hundred within saveTimeout.
type slowCatalog struct {
	Host
	turn chan struct{}
}

func (c slowCatalog) Save(ctx context.Context, _ schema.BaseID, _ *catalog.Progress) error {
	c.turn <- struct{}{}
	time.Sleep(saveTimeout / 100)
	<-c.turn
	return ctx.Err()
}

func TestSendersThatStartTogetherDoNotTimeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := New(catalog.New(), slowCatalog{turn: make(chan struct{}, 1)}, nil, nil)
		var senders sync.WaitGroup
		for range 110 {
			senders.Go(func() {
				s := &sender{Dispatcher: d, trigger: &catalog.Trigger{}}
				if err := s.proveNewest(t.Context()); err != nil {
					t.Error(err)
				}
			})
		}
		senders.Wait()
	})
}
