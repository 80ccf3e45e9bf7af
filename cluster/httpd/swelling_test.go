package httpd

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/testseed"
)

// frontendWithMemory serves the base shop on a node that has so many bytes free, whatever the process takes.
func frontendWithMemory(t *testing.T, bytes int64) *frontend {
	t.Helper()
	d, _ := frontendOfNode(t, node.Config{Memory: bytes, Resident: func() int64 { return 1 }}, Config{})
	d.must("", "CREATE BASE shop")
	return d
}

// sameText returns an Arrow stream whose rows all have one text of a dictionary in a column.
func sameText(t *testing.T, column, text string, rows int) []byte {
	t.Helper()
	texts, codes := array.NewStringBuilder(memory.DefaultAllocator), array.NewInt8Builder(memory.DefaultAllocator)
	texts.Append(text)
	codes.AppendValues(make([]int8, rows), nil)
	kind := &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int8, ValueType: arrow.BinaryTypes.String}
	columns := arrow.NewSchema([]arrow.Field{{Name: column, Type: kind}}, nil)
	rec := array.NewRecord(columns, []arrow.Array{array.NewDictionaryArray(kind, codes.NewArray(), texts.NewArray())}, int64(rows))
	var out bytes.Buffer
	w := ipc.NewWriter(&out, ipc.WithSchema(columns))
	if err := errors.Join(w.Write(rec), w.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestRowsReserveWhatTheyUnpackTo(t *testing.T) {
	testseed.SkipIfQuick(t)
	d := frontendWithMemory(t, 32<<20)
	const stream = "application/vnd.apache.arrow.stream"
	for path, column := range map[string]string{contactsPath: "id", "/v1/bases/shop/lists/some": "value", "/v1/bases/shop/segments/some": "id"} {
		d.post(path, stream, sameText(t, column, strings.Repeat("a", 8<<10), 8192)).wants(t, http.StatusRequestEntityTooLarge, "LIMIT", "when they are unpacked")
	}
	for range 8 { // each gives back what it has reserved
		if r := d.post(contactsPath, stream, sameText(t, "id", strings.Repeat("a", 1000), 8192)); r.status != http.StatusOK {
			t.Fatalf("%d %s", r.status, r.body)
		}
	}
	d.is("COUNT TRUE", "1")
}

// sendBlocks sends blocks of a few dozen bytes that unpack to 12 MiB each: events of the first type that a base gets.
func (d *frontend) sendBlocks(blocks int) reply {
	d.t.Helper()
	var load catalog.Load
	if err := json.Unmarshal([]byte(d.post("/v1/bases/shop/loads", "application/json", []byte(`{"key": "k"}`)).body), &load); err != nil {
		d.t.Fatal(err)
	}
	track := &change.Track{Event: 1, Codes: make([]uint32, change.MaxRows), Times: make([]int64, change.MaxRows)}
	track.IDs.AppendString("a")
	block := change.Encode(nil, &change.Change{Parts: []change.Part{track}})
	var body []byte
	for i := range blocks {
		body = append(binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint64(body, uint64(i)), uint32(len(block))), block...)
	}
	return d.post(fmt.Sprintf("%s?load=%d&blocks&schema=1", contactsPath, load.Producer), "application/vnd.muster.change", body)
}

func TestBlocksReserveWhatTheyUnpackTo(t *testing.T) {
	d := frontendWithMemory(t, 64<<20)
	for range 3 { // one has room, and is refused for its type
		d.sendBlocks(1).wants(t, http.StatusConflict, "CONFLICT", "was dropped")
	}
	d.must("shop", "CREATE EVENT visit")
	d.sendBlocks(3).wants(t, http.StatusRequestEntityTooLarge, "LIMIT", "when they are unpacked")
}

func TestBlocksOfOneRequestShareOneLimit(t *testing.T) {
	testseed.SkipIfQuick(t)
	d := openFrontend(t)
	d.must("shop", "CREATE EVENT visit")
	d.sendBlocks(maxBlocks).wants(t, http.StatusRequestEntityTooLarge, "LIMIT", "more than 512 MiB")
}
