package live_test

import (
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/musterdb/muster/engine/enginetest/oracle/random"
	"github.com/musterdb/muster/engine/enginetest/oracle/script"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

var intType = schema.Type{Kind: schema.KindInt}

// numberedSchema has the attribute n, and events e0, e1 … with the property n.
func numberedSchema(eventTypes int) *schema.Schema {
	sch := schema.New(1, "numbered", schema.BaseOptions{TimeZone: "Europe/Warsaw", Mode: schema.Strict, Spread: 1})
	sch.Attrs = append(sch.Attrs, schema.Attribute{ID: sch.NextAttr, Name: "n", Type: intType})
	sch.NextAttr++
	for i := range eventTypes {
		et := schema.EventType{ID: sch.NextEvent, Name: "e" + strconv.Itoa(i)}
		sch.NextEvent++
		script.AddProperty(sch, &et, "n", intType)
		sch.Events = append(sch.Events, et)
	}
	return sch
}

// crowd is a base with more contacts than the oracle can take. Ordinary statements say who its members are.
type crowd struct {
	*base
	rng *rand.Rand
}

func (c crowd) write(part change.Part) {
	c.note("write %T", part)
	c.group.write(part)
	_, err := c.plain.Shards()[0].Apply(&change.Change{Parts: []change.Part{part}}, c.now)
	must(c.t, err)
}

func idsBetween(from, to int) (ids change.Strings) {
	for i := from; i < to; i++ {
		ids.AppendString(strconv.Itoa(i))
	}
	return ids
}

func (c crowd) numbers(id uint32, rows int) []change.Column {
	column := change.Column{ID: id, Type: intType}
	for range rows {
		column.Ints = append(column.Ints, c.rng.Int64N(10))
	}
	return []change.Column{column}
}

func (c crowd) upsert(from, to int) {
	c.write(&change.Upsert{IDs: idsBetween(from, to), Cols: c.numbers(uint32(c.schema.Attrs[0].ID), to-from)})
}

// track gives events to random contacts of a range, at random times of a span that ends with an instant.
func (c crowd) track(eventType, events, from, to int, span, until int64) {
	et := c.schema.Events[eventType]
	part := &change.Track{Event: et.ID, Props: c.numbers(uint32(et.Props[0].ID), events)}
	for range events {
		part.IDs.AppendString(strconv.Itoa(from + c.rng.IntN(to-from)))
		part.Times = append(part.Times, until-c.rng.Int64N(span))
	}
	c.write(part)
}

func (c crowd) restAfter(ms int64) {
	c.setClock(c.now + ms)
	c.catchUp(c.leader)
	for _, seg := range c.schema.Segments {
		want, err := c.plain.Eval("COUNT "+seg.Text, c.now)
		must(c.t, err)
		c.compare(seg.ID, "a statement", setOf(want.IDs))
	}
	seg := pick(c.rng, c.schema.Segments...)
	c.compare(seg.ID, "the snapshot", c.snapshot(c.follower, seg.ID))
	c.leader.warmAll()
	c.follower.Warm(func() {})
}

func TestSeveralChunks(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: writes 140,000 contacts")
	}
	const contacts, chunk, eventTypes = 140_000, 1 << 16, 70
	seed := testseed.Draw(t)
	c := crowd{newBase(t, time.Date(2026, 3, 28, 21, 0, 0, 0, time.UTC).UnixMilli(), 1, 32<<20), rand.New(rand.NewPCG(seed, 0))}
	sch := numberedSchema(eventTypes)
	sch.Events[1].Keep = 5 * time.Hour
	c.publish(sch)
	c.upsert(0, contacts-10_000)
	c.track(0, 150_000, 0, chunk, hour, c.now)
	for i, condition := range []string{
		"DID e0 AT LEAST 5 TIMES WITHIN 2h", "n = 1 AND DID NOT e0 WITHIN 1h", "sum(e0.n BETWEEN 3h AND 1h AGO) > 25", "DID e1",
		"count(e2 WITHIN 2h) BETWEEN 2 AND 65535", "DID e62 WITHIN 1h OR DID e63 WITHIN 2h OR DID e64[n > 2] DURING TODAY",
		"DID SEQUENCE (e69 THEN NOT e0 WITHIN 30m) WITHIN 1d", "n = 2 AND recency(ANY EVENT) < 40m", "n = 3 AND created_at WITHIN 90m",
	} {
		must(t, c.define(segmentName(i), condition, minute))
	}
	c.upsert(contacts-20_000, contacts) // begins the third chunk
	c.track(2, 70_000, chunk, chunk+1, hour, c.now)
	for eventType := range eventTypes {
		c.track(eventType, 400, 0, contacts, 3*hour, c.now+hour)
	}
	c.restAfter(minute)
	c.restAfter(hour) // nearly all events of the first chunk pass the end of a window
	c.write(&change.Delete{IDs: idsBetween(chunk+1, chunk+3000)})
	c.apply(random.Op{Kind: random.Retain, NowMS: c.now})
	c.follower.takeImage()
	c.track(69, 5000, contacts, contacts+4000, hour, c.now) // into the rows of the deleted
	c.follower.restart()
	c.track(0, 140_000, chunk+3000, 2*chunk, 1, c.now+minute) // all come in the same millisecond
	c.restAfter(minute)
	removal, err := parse.Statement("DELETE FROM e0 WHERE n = 9")
	must(t, err)
	_, err = c.plain.Change(removal, c.now)
	must(t, err)
	c.flush()
	must(t, c.define(segmentName(0), "DID e0[n < 3] AT LEAST 3 TIMES WITHIN 3h", minute))
	c.restAfter(2 * hour)
	c.restAfter(-150 * minute)
	c.restAfter(40 * day)
	if c.leader.compareFiles(c.follower) == 0 || c.byTime < contacts/2 {
		t.Errorf("only %d transitions came by time alone, or none is in a file", c.byTime)
	}
}
