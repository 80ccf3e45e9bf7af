package node

import (
	"bytes"
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testtext"
)

// TestRaiseCluster: the groups follow the catalog's version of the cluster, at once or, if a stop came between, at the next
// start. A program that does not know it does not start.
func TestRaiseCluster(t *testing.T) {
	two := append(replica.Behaviours(), replica.Behaviour{MaxProducers: 7, ProducerTTL: time.Hour})
	newest := uint64(len(two))
	dir := t.TempDir()
	n, err := Open(Config{Dir: dir, behaviours: two, ManualFinalize: true})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.proposeCatalog(t.Context(), &catalogCommand{Op: catalog.OpRaiseCluster, Cluster: newest}); err != nil {
		t.Fatal(err)
	}
	if v := n.local(0).Version(); v != newest-1 {
		t.Errorf("a group is of version %d before it was told", v)
	}
	afterCrash := *n.marker.Read()
	if err := n.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	if format := n.marker.Read().Format; format != datadir.FormatOf(newest) {
		t.Errorf("after a stop the folder has format %d", format)
	}
	if err := datadir.WriteMarker(dir, afterCrash); err != nil {
		t.Fatal(err)
	}
	_, err = Open(Config{Dir: dir})
	if !errors.Is(err, replica.ErrPoisoned) || !strings.Contains(err.Error(), "start the Muster that wrote it") {
		t.Errorf("an older program started: %v", err)
	}
	n = open(t, Config{Dir: dir, behaviours: two})
	for _, g := range n.replicas() {
		if g.Version() != newest {
			t.Errorf("group %s is of version %d, the catalog of %d", g.Name(), g.Version(), newest)
		}
	}
}

// TestManualFinalize: a folder of the release before keeps its format, and gets nothing that this release could not read, until an
// operator finalizes the upgrade.
func TestManualFinalize(t *testing.T) {
	dir := t.TempDir()
	if err := datadir.WriteMarker(dir, datadir.Marker{Product: "muster", Format: datadir.FirstFormat}); err != nil {
		t.Fatal(err)
	}
	n := open(t, Config{Dir: dir, ManualFinalize: true})
	try := func() (format int, refused error) {
		_, refused = n.proposeCatalog(t.Context(), &catalogCommand{Op: catalog.OpSetPlacement})
		m, _ := datadir.ReadMarker(dir, false)
		return m.Format, refused
	}
	if format, err := try(); format != datadir.FirstFormat || err == nil || !strings.Contains(err.Error(), "needs version 2") {
		t.Errorf("before: format %d, %v", format, err)
	}
	if _, err := n.Operate(t.Context(), Operation{Op: "finalize"}); err != nil {
		t.Fatal(err)
	}
	if format, err := try(); format != datadir.NewestFormat() || err != nil || n.local(0).Version() != replica.NewestVersion() {
		t.Errorf("after: format %d, version %d, %v", format, n.local(0).Version(), err)
	}
}

// TestImagesFollowTheVersion: until the upgrade is finalized, images have plain dictionaries, which the release before reads.
func TestImagesFollowTheVersion(t *testing.T) {
	dir := t.TempDir()
	if err := datadir.WriteMarker(dir, datadir.Marker{Product: "muster", Format: datadir.FormatOf(4)}); err != nil {
		t.Fatal(err)
	}
	n := open(t, Config{Dir: dir, ManualFinalize: true})
	withEvent(t, n, 1)
	key := change.Column{ID: uint32(schema.FirstPropID), Type: schema.Type{Kind: schema.KindText}}
	sch, err := n.ChangeSchema(t.Context(), "shop", func(now *schema.Schema) (*schema.Schema, error) {
		to := now.Clone()
		to.Events[0].Props = []schema.Property{{ID: schema.FirstPropID, Name: "key", Type: key.Type}}
		to.NextProp = schema.FirstPropID + 1
		return to, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	ch := events(sch, 6000)
	for i := range 6000 {
		key.Texts.AppendString(testtext.Named("uuid").Text(i))
	}
	ch.Parts[0].(*change.Track).Props = []change.Column{key}
	if _, err := n.Write(t.Context(), sch, ch, Batch{}); err != nil {
		t.Fatal(err)
	}
	plain := func() bool { return bytes.Contains(imageOfShop(t, n, sch), key.Texts.At(3000)) }
	if !plain() {
		t.Error("the image has packed texts before the upgrade is finalized")
	}
	if _, err := n.Operate(t.Context(), Operation{Op: "finalize"}); err != nil {
		t.Fatal(err)
	}
	if plain() {
		t.Error("the image has plain texts after the upgrade")
	}
}

// TestSparseChunksNeedTheirVersion: until the upgrade is finalized, an image has a cell for each contact, which the release before reads.
func TestSparseChunksNeedTheirVersion(t *testing.T) {
	dir := t.TempDir()
	if err := datadir.WriteMarker(dir, datadir.Marker{Product: "muster", Format: datadir.FormatOf(5)}); err != nil {
		t.Fatal(err)
	}
	n := open(t, Config{Dir: dir, ManualFinalize: true})
	withEvent(t, n, 1)
	const contacts = 2000
	var score change.Column
	sch, err := n.ChangeSchema(t.Context(), "shop", func(now *schema.Schema) (*schema.Schema, error) {
		to := now.Clone()
		score = change.Column{ID: uint32(to.NextAttr), Type: schema.Type{Kind: schema.KindInt}, Ints: make([]int64, contacts), Ops: make([]change.Op, contacts)}
		to.Attrs = append(to.Attrs, schema.Attribute{ID: to.NextAttr, Name: "score", Type: score.Type})
		to.NextAttr++
		return to, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	part := &change.Upsert{}
	for i := range contacts {
		part.IDs.AppendString(strconv.Itoa(i))
		score.Ops[i] = change.OpSkip
	}
	score.Ops[0], score.Ops[1] = change.OpSet, change.OpSet
	score.Ints[1] = 1 << 40
	part.Cols = []change.Column{score}
	if _, err := n.Write(t.Context(), sch, &change.Change{Parts: []change.Part{part}}, Batch{}); err != nil {
		t.Fatal(err)
	}
	before := len(imageOfShop(t, n, sch))
	if _, err := n.Operate(t.Context(), Operation{Op: "finalize"}); err != nil {
		t.Fatal(err)
	}
	if after := len(imageOfShop(t, n, sch)); before-after < 7*contacts {
		t.Errorf("the image has %d bytes before the upgrade is finalized, and %d after", before, after)
	}
}

// imageOfShop returns the image of the group that has a base of one shard.
func imageOfShop(t *testing.T, n *Node, sch *schema.Schema) []byte {
	t.Helper()
	pin, err := n.local(groupID(sch.Options.First)).Pin()
	if err != nil {
		t.Fatal(err)
	}
	defer pin.Release()
	var image bytes.Buffer
	if err := pin.Encode(&image); err != nil {
		t.Fatal(err)
	}
	return image.Bytes()
}

// TestDroppedIDNeedsItsVersion: the shards of the release before would keep the ids that those of this one take away.
func TestDroppedIDNeedsItsVersion(t *testing.T) {
	n := open(t, Config{Dir: t.TempDir(), behaviours: replica.Behaviours()[:catalog.VersionOfDroppedIDs-1]})
	if _, err := n.CreateBase(t.Context(), "shop", schema.BaseOptions{Spread: 1}); err != nil {
		t.Fatal(err)
	}
	setID := func(hasID bool) error {
		_, err := n.ChangeSchema(t.Context(), "shop", func(now *schema.Schema) (*schema.Schema, error) {
			next := now.Clone()
			next.Events = []schema.EventType{{ID: 1, Name: "mail", HasID: hasID}}
			next.NextEvent = 2
			next.Version++
			return next, nil
		})
		return err
	}
	if err := setID(true); err != nil {
		t.Fatal(err)
	}
	if err := setID(false); err == nil || !strings.Contains(err.Error(), "needs version 5") {
		t.Errorf("the ID was dropped: %v", err)
	}
}
