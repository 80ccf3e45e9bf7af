package node

import (
	"bytes"
	"context"
	"errors"
	"io"
	"time"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/watch"
	"github.com/musterdb/muster/cluster/node/internal/backups"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/storage/schema"
)

// slowFragment is a node whose messages are late.
type slowFragment struct {
	backups.Fragment
	delay time.Duration
}

func (s slowFragment) Hold(ctx context.Context, q backups.HoldRequest) error {
	time.Sleep(s.delay)
	return s.Fragment.Hold(ctx, q)
}

func (s slowFragment) Pin(ctx context.Context) error {
	time.Sleep(s.delay)
	return s.Fragment.Pin(ctx)
}

// DuringEndOfConversion makes an attribute a DECIMAL(1), and calls f while the catalog has finished that, but the groups have not heard so.
func (n *Node) DuringEndOfConversion(ctx context.Context, sch *schema.Schema, attr schema.AttrID, f func() error) error {
	n.schemas.ddl.Lock(sch.Base)
	defer n.schemas.ddl.Unlock(sch.Base)
	next := sch.Clone()
	next.Convert(schema.Conversion{From: uint32(attr), Type: schema.Type{Kind: schema.KindDecimal, Scale: 1}})
	begun, err := n.schemas.replace(ctx, sch, next, schemaCommand, command.Producer{})
	if err != nil {
		return err
	}
	if _, err := n.schemas.propagateSchema(ctx, groupsOfBase(begun), begun, false); err != nil {
		return err
	}
	next = begun.Clone()
	next.FinishConversions()
	req, err := n.schemas.changeWith(ctx, begun, next, schemaCommand)
	if err != nil {
		return err
	}
	if _, err := n.writeCatalogHere(ctx, req.Command); err != nil {
		return err
	}
	return f()
}

// CutContents is what a cut has of a base.
type CutContents struct {
	Values                       map[string]int64 // of one attribute, by contact
	CatalogVersion, ShardVersion uint64           // of the schema; the newest of any shard
}

// ReadCut takes a cut in which one node is late. In a vector, each node pins by itself.
func (n *Node) ReadCut(ctx context.Context, sch *schema.Schema, contacts []string, delay time.Duration, vector bool) (got CutContents, err error) {
	c, groups := n.backups.Fragments(rpc.AllGroups[:])
	defer c.Close()
	if c[0] = (slowFragment{c[0], delay}); vector {
		err = forGroups(rpc.AllGroups[:len(c)], func(i int, _ groupID) error { return c[i:i+1].Take(ctx, groups[i:], time.Minute) })
	} else {
		err = c.Take(ctx, groups, time.Minute)
	}
	if err != nil {
		return got, err
	}
	attr, _ := sch.Attr("n")
	got.Values = map[string]int64{}
	err = c.Copy(ctx, func(f backup.File, write func(io.Writer) error) error {
		var image bytes.Buffer
		if err := write(&image); err != nil {
			return err
		}
		if f.Group == metaGroup.String() {
			cat := catalog.New()
			image.Next(bytes.Index(image.Bytes(), []byte(`{"cluster"`)))
			err := cat.Restore(&image)
			got.CatalogVersion = cat.BaseByID(sch.Base).Version
			return err
		}
		m := fsm.New(fsm.Config{Alloc: n.alloc, Cache: n.results})
		defer m.Close()
		image.Next(bytes.Index(image.Bytes(), []byte("MUSTGRP")))
		err := m.Restore(&image)
		got.ShardVersion = max(got.ShardVersion, m.Shard(sch.Base).SchemaVersion())
		for _, id := range contacts {
			values, failed := watch.AttributesOf(m.Shard(sch.Base), []byte(id), []schema.AttrID{attr.ID})
			got.Values[id], err = got.Values[id]+values[0].I, errors.Join(err, failed)
		}
		return err
	})
	return got, err
}

// PinAfter holds the first group, lets something happen, and pins it. meanwhile may let proposals through behind the cut's back.
func (n *Node) PinAfter(ctx context.Context, limit time.Duration, meanwhile func(release func())) error {
	c := n.backups.NewLocalFragment()
	defer c.Close()
	if err := c.Hold(ctx, backups.HoldRequest{Groups: rpc.AllGroups[:1], Limit: limit}); err != nil {
		return err
	}
	meanwhile(c.ReleaseWrites)
	return c.Pin(ctx)
}

// CopyCut takes a cut, lets something happen before each image, and returns how many there were.
func (n *Node) CopyCut(ctx context.Context, before func(group string)) (images int, err error) {
	c, err := n.backups.TakePoint(ctx)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	err = c.Copy(ctx, func(f backup.File, write func(io.Writer) error) error {
		before(f.Group)
		images++
		return write(io.Discard)
	})
	return images, err
}

// SaveProgress does what a trigger's sender on this node would.
func (n *Node) SaveProgress(ctx context.Context, p *catalog.Progress) error {
	return n.delivery.SaveProgress(ctx, 1, p)
}

// FillQueues takes all free places of a base, for reads and inspections that need a leader.
func (n *Node) FillQueues(base schema.BaseID) (places []*admission.Place) {
	for _, queue := range []*admission.Queue{n.limiters.reads.leader, n.limiters.inspections.leader} {
		for p := queue.TryEnter(base); p != nil; p = queue.TryEnter(base) {
			places = append(places, p)
		}
	}
	return places
}

// FillQueueOfQueries takes all places of the queries that need a leader, for good.
func (n *Node) FillQueueOfQueries(base schema.BaseID) {
	for n.limiters.reads.leader.TryEnter(base) != nil {
		continue
	}
}
