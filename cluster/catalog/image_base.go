package catalog

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// baseState is one base's share of the state. It shares only what is never changed in place, so it can be encoded without the lock.
type baseState struct {
	Base         schema.BaseID       `json:"base"`
	Schema       *schema.Schema      `json:"schema,omitempty"`
	Loads        map[string]Load     `json:"loads,omitempty"`
	Triggers     *[]*Trigger         `json:"triggers,omitempty"` // not nil if it has had some: see HadTriggers
	Channels     map[string]*Channel `json:"channels,omitempty"`
	Campaigns    []*Campaign         `json:"campaigns,omitempty"`
	Sources      []*Source           `json:"sources,omitempty"`
	Suppressions *Suppressions       `json:"suppressions,omitempty"`
	Versions     *segmentVersions    `json:"versions,omitempty"`
	Created      int64               `json:"created,omitempty"`
	Tenant       TenantID            `json:"tenant,omitempty"`

	changed uint64 // see replica.Part
}

// split returns the share of each base, and the rest without the principals.
func (st *state) split() (bases map[schema.BaseID]*baseState, rest state) {
	bases = make(map[schema.BaseID]*baseState, len(st.Bases))
	of := func(base schema.BaseID) *baseState {
		if bases[base] == nil {
			bases[base] = &baseState{Base: base}
		}
		return bases[base]
	}
	for _, sch := range st.Bases {
		of(sch.Base).Schema = sch
	}
	for key, l := range st.Loads {
		setEntry(&of(l.Base).Loads, key, *l)
	}
	for base, all := range st.Triggers {
		of(base).Triggers = new(append([]*Trigger{}, all...))
	}
	for base, all := range st.Channels {
		of(base).Channels = maps.Clone(all)
	}
	for base, all := range st.Campaigns {
		of(base).Campaigns = all
	}
	for base, all := range st.Sources {
		of(base).Sources = slices.Clone(all)
	}
	for base, s := range st.Suppressions {
		of(base).Suppressions = s
	}
	for base, v := range st.Versions {
		of(base).Versions = &segmentVersions{Earlier: maps.Clone(v.Earlier), Dropped: v.Dropped}
	}
	for base, at := range st.Created {
		of(base).Created = at
	}
	for base, id := range st.Tenants {
		of(base).Tenant = id
	}

	rest = *st
	rest.Tenants = nil
	rest.Created = nil
	rest.Bases = map[string]*schema.Schema{}
	rest.Loads = map[string]*Load{}
	rest.Triggers = nil
	rest.Channels = nil
	rest.Campaigns = nil
	rest.Sources = nil
	rest.Suppressions = nil
	rest.Versions = nil
	rest.Principals = auth.Directory{}
	return bases, rest
}

// join adds the share of a base.
func (st *state) join(b *baseState) {
	if b.Schema != nil {
		setEntry(&st.Bases, b.Schema.Name, b.Schema.Clone().Interned()) // the decoder leaves lists with up to twice the capacity
	}
	for key, l := range b.Loads {
		setEntry(&st.Loads, key, &l)
	}
	if b.Triggers != nil {
		setEntry(&st.Triggers, b.Base, *b.Triggers)
	}
	if b.Channels != nil {
		setEntry(&st.Channels, b.Base, b.Channels)
	}
	if b.Campaigns != nil {
		setEntry(&st.Campaigns, b.Base, b.Campaigns)
	}
	if b.Sources != nil {
		setEntry(&st.Sources, b.Base, b.Sources)
	}
	if b.Suppressions != nil {
		setEntry(&st.Suppressions, b.Base, b.Suppressions)
	}
	if b.Tenant != "" {
		setEntry(&st.Tenants, b.Base, b.Tenant)
	}
	if b.Created != 0 {
		setEntry(&st.Created, b.Base, b.Created)
	}
	if b.Versions != nil {
		setEntry(&st.Versions, b.Base, b.Versions)
	}
}

// setEntry sets an entry of a map that may still be nil.
func setEntry[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[key] = value
}

// noteChanged finds out which bases have changed since the last image. Comparing needs no operation to report what it has touched, and is
// quick, because what has not changed has the same address. The caller holds mu for reading.
func (c *Catalog) noteChanged(bases map[schema.BaseID]*baseState) {
	c.imaging.Lock()
	defer c.imaging.Unlock()
	for base, now := range bases {
		before := c.imaged[base]
		if before != nil {
			now.changed = before.changed
		}
		if !reflect.DeepEqual(now, before) {
			now.changed = c.applied
		}
	}
	c.imaged = bases
}

// principalsRecord has the tokens and users.
type principalsRecord struct {
	Principals auth.Directory `json:"principals,omitzero"`
}

// writeRecords writes the principals, the number of bases (u32) and their shares. Each record is a line of JSON, and a part.
func (img *image) writeRecords(w io.Writer) error {
	err := replica.WritePart(w, replica.Part{Name: "principals", Changed: img.applied}, func(w io.Writer) error {
		_, err := img.principals.WriteTo(w)
		return err
	})
	if err != nil {
		return err
	}
	if err := binary.Write(w, binary.LittleEndian, uint32(len(img.bases))); err != nil {
		return err
	}
	for _, base := range slices.Sorted(maps.Keys(img.bases)) {
		b := img.bases[base]
		part := replica.Part{Name: fmt.Sprint("base-", base), Changed: b.changed}
		if err := replica.WritePart(w, part, func(w io.Writer) error { return json.NewEncoder(w).Encode(b) }); err != nil {
			return err
		}
	}
	return nil
}

func (c *Catalog) readRecords(r *bufio.Reader) error {
	var principals principalsRecord
	if err := readRecord(r, &principals); err != nil {
		return err
	}
	c.st.Principals = principals.Principals
	var bases uint32
	if err := binary.Read(r, binary.LittleEndian, &bases); err != nil {
		return err
	}
	for range bases {
		b := new(baseState)
		if err := readRecord(r, b); err != nil {
			return err
		}
		c.st.join(b)
	}
	return nil
}

func readRecord(r *bufio.Reader, into any) error {
	line, err := r.ReadBytes('\n')
	if err != nil {
		return err
	}
	return decodeKnown(json.NewDecoder(bytes.NewReader(line)), into)
}
