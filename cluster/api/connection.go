package api

import (
	"context"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// This file is for a protocol whose connections outlast their requests.

// SchemaAsAsked is Schema for a read that can be cancelled, and is as fresh as its context demands.
func (s *Session) SchemaAsAsked(ctx context.Context, base string) (*schema.Schema, error) {
	if err := s.node.SyncCatalogAsAsked(ctx); ctx.Err() != nil {
		return nil, context.Cause(ctx)
	} else if err != nil {
		return nil, err
	}
	return guardedLocally(ctx, s, policy.Base("schema", policy.AnyRole), base, func(context.Context) (*schema.Schema, error) {
		sch, err := s.node.Schema(base)
		if err != nil {
			return nil, err
		}
		return s.policy(sch).Schema(sch), nil
	})
}

// LoginHolds refuses a session whose credentials would no longer pass. It does not try a password again, so one that was changed does not
// count as a guess against its user and address.
func (s *Session) LoginHolds(ctx context.Context) error {
	if s.anonymous() {
		return nil
	}
	_, err := s.Identify(ctx, auth.Credentials{Token: s.who.Ticket(time.Now())}, s.caller.Client)
	return err
}

// ZoneOf returns the name of a base's time zone, as far as this node knows the base.
func (s *Service) ZoneOf(base string) (name string, exists bool) {
	sch, exists := s.node.Catalog().Base(base)
	if !exists {
		return "", false
	}
	return sch.ZoneName(), true
}

// No time limit takes away what a connection keeps, so all those of one holder may have only a part of the pool.
const (
	maxKept     = 512 << 20
	keptOfLimit = 8 // and one in so many bytes of the process's memory
)

// keptBytes counts what the connections of each holder keep.
type keptBytes struct {
	mu       sync.Mutex
	byHolder map[holder]int64
}

// add refuses to go beyond most. A negative number gives bytes back, and is never refused.
func (k *keptBytes) add(h holder, bytes, most int64) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.byHolder[h]+bytes > most {
		return false
	}
	if k.byHolder == nil {
		k.byHolder = map[holder]int64{}
	}
	k.byHolder[h] += bytes
	if k.byHolder[h] == 0 {
		delete(k.byHolder, h)
	}
	return true
}

// connectionAccount is a reserve.Account.
type connectionAccount struct {
	kept   *keptBytes
	holder holder
	most   int64
	pool   reserve.Account // nil on a node without a limit of memory
}

// ConnectionAccount returns the account of what a connection keeps in memory. It draws on the share that a base has of the node's pool.
// The connection must release all that it reserves.
func (s *Session) ConnectionAccount(base string) reserve.Account {
	return s.connectionAccount(base)
}

func (s *Session) connectionAccount(base string) *connectionAccount {
	a := &connectionAccount{kept: &s.kept, holder: s.holder(base), most: maxKept}
	if limit := s.node.MemoryLimit(); limit > 0 {
		a.most = min(a.most, limit/keptOfLimit)
	}
	a.pool, _ = s.node.NewAccountOf(a.holder.base)
	return a
}

// Reserve is part of reserve.Account.
func (a *connectionAccount) Reserve(bytes int64) error {
	if err := a.count(bytes); err != nil {
		return err
	}
	if a.pool == nil {
		return nil
	}
	err := a.pool.Reserve(bytes)
	if err != nil {
		a.kept.add(a.holder, -bytes, a.most)
	}
	return err
}

// count adds bytes to those of the holder, and takes nothing from the pool.
func (a *connectionAccount) count(bytes int64) error {
	if !a.kept.add(a.holder, bytes, a.most) {
		return diag.New(diag.Unavailable, diag.Span{}, "the connections of one token or user to a base may take %d MiB of memory together, and these need more", a.most>>20).
			WithHint("close prepared statements and cursors, or do less at once").Because(diag.Busy)
	}
	return nil
}

// Release is part of reserve.Account.
func (a *connectionAccount) Release(bytes int64) {
	a.kept.add(a.holder, -bytes, a.most)
	if a.pool != nil {
		a.pool.Release(bytes)
	}
}
