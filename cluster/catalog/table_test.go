package catalog

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

var storeColumns = []schema.Column{{Name: "city", Type: schema.Type{Kind: schema.KindText}}, {Name: "n", Type: schema.Type{Kind: schema.KindInt}}}

// table changes a look-up or list of shop under its newest version, at an index of the log.
func table(t *testing.T, c *Catalog, index uint64, op Op, change TableChange) error {
	t.Helper()
	change.Version = shop(t, c).Version
	_, err := applied(c, index, &Command{Op: op, Name: "shop", Base: 1, Table: &change})
	return err
}

func putLookup(t *testing.T, c *Catalog, index uint64, id schema.TableID, name string) error {
	t.Helper()
	return table(t, c, index, OpPutTable, TableChange{Table: &schema.Table{ID: id, Name: name, Key: "store_id", Columns: storeColumns}})
}

// rows changes rows of a table of base 1; each is a key and, but for lists and Delete, a city.
func rows(c *Catalog, index uint64, id schema.TableID, remove bool, keys ...string) (tables.Done, error) {
	ch := &tables.Change{Delete: remove}
	for _, key := range keys {
		key, city, has := strings.Cut(key, "=")
		r := tables.Row{Key: key}
		if has {
			r.Cells = []tables.Cell{{Column: 0, Value: schema.Value{Kind: schema.KindText, S: city}}}
		}
		ch.Rows = append(ch.Rows, r)
	}
	res, err := applied(c, index, &Command{Op: OpChangeRows, Base: 1, Table: &TableChange{ID: id, Rows: ch.Encode()}})
	return res.Rows, err
}

func city(t *testing.T, c *Catalog, id schema.TableID, key string) string {
	t.Helper()
	l := c.Tables(shop(t, c)).Lookup(id)
	if l == nil {
		t.Fatalf("there is no look-up %d", id)
	}
	return l.Value(key, 0).S
}

func TestRowsFollowTheirCommandOnlyOnceAllNodesReadThat(t *testing.T) {
	c := segmentCatalog(t)
	ch := tables.Change{Rows: []tables.Row{{Key: "s1\n}"}}}
	cmd := &Command{Op: OpChangeRows, Base: 1, Table: &TableChange{ID: 1, Rows: ch.Encode()}}
	if !bytes.Equal(cmd.EncodeFor(VersionOfSafeDefaults-1), cmd.Encode()) {
		t.Error("the previous release gets other bytes")
	}
	payload := cmd.EncodeFor(VersionOfSafeDefaults)
	read, err := c.read(&command.Command{Kind: KindCatalog, Payload: payload})
	if err != nil || !reflect.DeepEqual(read.Table, cmd.Table) || !bytes.HasSuffix(payload, cmd.Table.Rows) {
		t.Fatalf("%q is read as %+v: %v", payload, read, err)
	}
	if _, err := c.read(&command.Command{Kind: KindCatalog, Payload: payload[:len(payload)-1]}); err == nil {
		t.Error("rows that are cut off are read")
	}
}

func TestTables(t *testing.T) {
	c := segmentCatalog(t)
	wantNil(t, putLookup(t, c, 10, 1, "store"))
	wantCode(t, putLookup(t, c, 11, 3, "other"), diag.Internal, "the next is 2")
	wantCode(t, putLookup(t, c, 11, 2, "store"), diag.Exists, "there is a look-up")
	done, err := rows(c, 12, 1, false, "s1=Porto", "s2=Faro", "s1=Braga")
	if err != nil || done != (tables.Done{Created: 2, Updated: 1}) {
		t.Fatalf("%+v %v", done, err)
	}
	before := c.Tables(shop(t, c))
	if done, err = rows(c, 13, 1, true, "s2", "s9"); err != nil || done != (tables.Done{Deleted: 1, Missing: 1}) {
		t.Fatalf("%+v %v", done, err)
	}
	if city(t, c, 1, "s1") != "Braga" || city(t, c, 1, "s2") != "" {
		t.Error("the rows are others")
	}
	if l := before.Lookup(1); l.Value("s2", 0).S != "Faro" || l.Len() != 2 || l.Version() != 12 || c.Tables(shop(t, c)).Lookup(1).Version() != 13 {
		t.Error("a state that was read changed, or has the version of another")
	}
	wantNil(t, table(t, c, 14, OpPutTable, TableChange{Table: &schema.Table{ID: 1, Name: "shops", Key: "store_id", Columns: storeColumns}}))
	if city(t, c, 1, "s1") != "Braga" {
		t.Error("another name lost the rows")
	}
	wantCode(t, table(t, c, 15, OpPutTable, TableChange{Table: &schema.Table{ID: 1, Name: "shops", Key: "x", Columns: storeColumns}}), diag.Internal, "more than its name")
	wantCode(t, put(t, c, schema.Segment{ID: 1, Name: "x", Text: "…", Tables: []schema.TableID{7}}), diag.Conflict, "look-up or list that segment")
	wantNil(t, put(t, c, schema.Segment{ID: 1, Name: "portuguese", Text: "…", Tables: []schema.TableID{1}}))
	wantCode(t, table(t, c, 16, OpDropTable, TableChange{ID: 1}), diag.Conflict, `used by the segment "portuguese"`)
	wantCode(t, putLookup(t, c, 16, 1, "store"), diag.Conflict, `used by the segment "portuguese"`)
	wantNil(t, segment(t, c, OpDropSegment, SegmentChange{ID: 1}))
	wantNil(t, table(t, c, 17, OpDropTable, TableChange{ID: 1}))
	wantCode(t, table(t, c, 17, OpDropTable, TableChange{ID: 1}), diag.Conflict, "not there any more")
	if _, err := rows(c, 18, 1, false, "s1=x"); err == nil || c.Tables(shop(t, c)).Lookup(1) != nil {
		t.Errorf("rows of a look-up that was dropped: %v", err)
	}
	wantNil(t, putLookup(t, c, 19, 2, "store"))
	if city(t, c, 2, "s1") != "" {
		t.Error("a look-up of the same name has the rows of the one that was dropped")
	}
}

// TestListsArePublished: a list that is built aside takes the place of the one with its name, and its id.
func TestListsArePublished(t *testing.T) {
	c := segmentCatalog(t)
	build := func(index uint64, id schema.TableID, keys ...string) {
		wantNil(t, table(t, c, index, OpPutTable, TableChange{Table: &schema.Table{ID: id, Name: "eu", Building: true, Created: int64(index)}}))
		if _, err := rows(c, index+1, id, false, keys...); err != nil {
			t.Fatal(err)
		}
	}
	build(10, 1, "AT", "PL")
	if _, ok := shop(t, c).Table("eu", true); ok {
		t.Error("a list can be named while it is built")
	}
	wantNil(t, table(t, c, 12, OpPublishTable, TableChange{ID: 1}))
	wantNil(t, put(t, c, schema.Segment{ID: 1, Name: "s", Text: "…", Tables: []schema.TableID{1}}))
	build(20, 2, "DE")
	if l := c.Tables(shop(t, c)).List(1); l.Len() != 2 || l.Version() != 11 {
		t.Error("a list that is built can be seen")
	}
	wantNil(t, table(t, c, 22, OpPublishTable, TableChange{ID: 2}))
	got, ok := shop(t, c).Table("eu", true)
	if l := c.Tables(shop(t, c)).List(1); !ok || got.ID != 1 || got.Created != 20 || len(shop(t, c).Tables) != 1 || l.Len() != 1 || l.Version() != 21 {
		t.Errorf("%+v", got)
	}
	if vs := c.Tables(shop(t, c)).List(1).Values(schema.Type{Kind: schema.KindText}); len(vs) != 1 || vs[0].S != "DE" {
		t.Errorf("%v", vs)
	}
	wantCode(t, table(t, c, 23, OpPublishTable, TableChange{ID: 1}), diag.Conflict, "not there any more")
}

// TestSetSchemaKeepsTables, which the command leaves out.
func TestSetSchemaKeepsTables(t *testing.T) {
	c := segmentCatalog(t)
	wantNil(t, putLookup(t, c, 10, 1, "store"))
	next := shop(t, c).Clone()
	next.Version++
	next.Tables, next.NextTable = nil, 0
	mustApply(t, c, &Command{Op: OpSetSchema, Base: 1, Schema: next})
	if s := shop(t, c); len(s.Tables) != 1 || s.NextTable != 2 {
		t.Errorf("%+v", s.Tables)
	}
	stale := &Command{Op: OpPutTable, Name: "shop", Base: 1, Table: &TableChange{Version: 1, Table: &schema.Table{ID: 2, Name: "x"}}}
	if _, err := applied(c, 11, stale); !errors.Is(err, ErrStale) {
		t.Errorf("%v", err)
	}
}

// written returns a catalog's image.
func written(t *testing.T, c *Catalog) []byte {
	t.Helper()
	img, err := c.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer img.Release()
	var b bytes.Buffer
	if n, err := img.WriteTo(&b); err != nil || n != int64(b.Len()) {
		t.Fatalf("%d bytes of %d: %v", n, b.Len(), err)
	}
	return b.Bytes()
}

// filled returns a catalog with two bases, the first of which has a look-up and two lists.
func filled(t *testing.T) *Catalog {
	t.Helper()
	c := segmentCatalog(t)
	mustApply(t, c, &Command{Op: OpCreateBase, Name: "other", Options: &schema.BaseOptions{Spread: 1}})
	wantNil(t, putLookup(t, c, 10, 1, "store"))
	for id := schema.TableID(2); id < 4; id++ {
		wantNil(t, table(t, c, 11, OpPutTable, TableChange{Table: &schema.Table{ID: id, Name: fmt.Sprint("list", id), Building: id == 3}}))
	}
	for i := range 300 {
		if _, err := rows(c, uint64(20+i), 1, i%5 == 4, fmt.Sprintf("s%d", i*7%100)); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := rows(c, 400, 2, false, "AT", "PL"); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestTablesInImages(t *testing.T) {
	c := filled(t)
	img := written(t, c)
	if again := written(t, filled(t)); !bytes.Equal(again, img) {
		t.Error("the same commands lead to another image")
	}
	back := New()
	if err := back.Restore(bytes.NewReader(img)); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(written(t, back), img) {
		t.Error("the image of the image is another")
	}
	if l := back.Tables(shop(t, back)).List(2); l.Len() != 2 || l.Version() != 400 {
		t.Error("a list is another")
	}
	mustApply(t, c, &Command{Op: OpRaiseCluster, Cluster: FloorVersion})
	img = written(t, c)
	line := bytes.IndexByte(img, '\n')
	for n := line - 1; n < len(img); n++ {
		if err := New().Restore(bytes.NewReader(img[:n])); err == nil {
			t.Fatalf("%d of %d bytes are an image", n, len(img))
		}
	}
	if err := New().Restore(strings.NewReader(string(img[:line+1]) + "MUSTROW1" + string(img[line+9:]))); err == nil {
		t.Error("other rows than ours are read")
	}
}

// TestDropBaseDropsTables: a base of the same name has none of the rows.
func TestDropBaseDropsTables(t *testing.T) {
	c := filled(t)
	mustApply(t, c, &Command{Op: OpDropBase, Name: "shop"})
	if _, err := rows(c, 500, 1, false, "s1=x"); err == nil || len(c.rows) != 0 {
		t.Errorf("%d bases have rows, %v", len(c.rows), err)
	}
	back := New()
	if err := back.Restore(bytes.NewReader(written(t, c))); err != nil {
		t.Fatal(err)
	}
}
