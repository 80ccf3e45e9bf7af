package api

import (
	"context"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// This file is for frontends whose connections outlast their requests, such as PostgreSQL's.

// SchemaAsAsked is Schema with a context, which can cancel it and sets its level of consistency.
func (s *Session) SchemaAsAsked(ctx context.Context, base string) (*schema.Schema, error) {
	if err := s.node.SyncCatalogAsAsked(ctx); ctx.Err() != nil {
		return nil, context.Cause(ctx)
	} else if err != nil {
		return nil, err
	}
	s, err := confirmLogin(ctx, s, consistency.Of(ctx).Demand().Level == consistency.Linearizable)
	if err != nil {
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

// LoginHolds refuses a session whose credentials are no longer valid.
func (s *Session) LoginHolds(ctx context.Context) error {
	if s.anonymous() {
		return nil
	}
	// It logs in with a ticket, not with the password. A password that was changed would count as a failed guess against the user and the
	// address.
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

// No time limit frees what a connection holds, so the connections of one quotaOwner together get only a part of the memory pool.
const (
	maxConnectionBytes      = 512 << 20
	connectionMemoryDivisor = 8 // they also get at most this fraction of the process's memory
)

// connectionMemory counts the bytes that the connections of each quotaOwner hold.
type connectionMemory struct {
	mu      sync.Mutex
	byOwner map[quotaOwner]int64
}

// add counts bytes, unless the owner would then exceed the limit. A negative number gives bytes back, and is never refused.
func (k *connectionMemory) add(owner quotaOwner, bytes, limit int64) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.byOwner[owner]+bytes > limit {
		return false
	}
	if k.byOwner == nil {
		k.byOwner = map[quotaOwner]int64{}
	}
	k.byOwner[owner] += bytes
	if k.byOwner[owner] == 0 {
		delete(k.byOwner, owner)
	}
	return true
}

// connectionAccount is a reserve.Account that charges both the owner's quota and the node's pool.
type connectionAccount struct {
	quota *connectionMemory
	owner quotaOwner
	limit int64
	pool  reserve.Account // nil on a node without a limit of memory
}

// ConnectionAccount returns the account for what a connection holds in memory. It draws on the base's share of the node's pool. The
// connection must release all that it reserves.
func (s *Session) ConnectionAccount(base string) reserve.Account {
	return s.connectionAccount(base)
}

// ConnectionQuota returns the bytes that the connections of one token or user to a base may hold together.
func (s *Session) ConnectionQuota() int64 {
	if limit := s.node.MemoryLimit(); limit > 0 {
		return min(maxConnectionBytes, limit/connectionMemoryDivisor)
	}
	return maxConnectionBytes
}

func (s *Session) connectionAccount(base string) *connectionAccount {
	a := &connectionAccount{quota: &s.connectionMemory, owner: s.quotaOwner(base), limit: s.ConnectionQuota()}
	a.pool, _ = s.node.NewAccountOf(a.owner.base)
	return a
}

// Reserve is part of reserve.Account.
func (a *connectionAccount) Reserve(bytes int64) error {
	// The quota comes first, so that an owner who is over it never takes from the pool.
	if err := a.count(bytes); err != nil {
		return err
	}
	if a.pool == nil {
		return nil
	}
	err := a.pool.Reserve(bytes)
	// Give the quota back if the pool refuses.
	if err != nil {
		a.quota.add(a.owner, -bytes, a.limit)
	}
	return err
}

// count charges the owner's quota, and takes nothing from the pool.
func (a *connectionAccount) count(bytes int64) error {
	if !a.quota.add(a.owner, bytes, a.limit) {
		return diag.New(diag.Unavailable, diag.Span{}, "the connections of one token or user to a base may take %d MiB of memory together, and these need more", a.limit>>20).
			WithHint("close prepared statements and cursors, or do less at once").Because(diag.Busy)
	}
	return nil
}

// Release is part of reserve.Account.
func (a *connectionAccount) Release(bytes int64) {
	a.quota.add(a.owner, -bytes, a.limit)
	if a.pool != nil {
		a.pool.Release(bytes)
	}
}
