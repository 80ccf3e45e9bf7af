package node

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"

	"github.com/apache/arrow/go/v17/arrow/ipc"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// readStream is the stream on which a node answers for a fragment:
//
//	→ readRequest
//	← Done, once the replicas are fresh
//	← Round  → the Round of each other fragment, as often as relatives need it; then ← Done
//	← Record or Removal, any number; then Done. That is once, or once for each group of a sequential scan.
const readStream = "read"

type readRequest struct {
	Op      readOp
	Groups  []groupID
	Shares  int // the number of fragments of the read
	First   bool
	Demand  consistency.Demand
	Schema  sentSchema
	Plan    []byte
	Lookups map[schema.TableID][]byte // their images, after wire.ErrOtherTable
}

// readMessage is everything else on the stream.
type readMessage struct {
	Round   []byte // of a population.Exchange
	Group   groupID
	Record  []byte // an Arrow stream of one record
	Removal []byte // a change

	Done                             bool // ends a step
	Progress                         progress
	Rows                             uint64
	GroupRows                        map[groupID]uint64
	Overall, Explanation, Boundaries []byte
}

// errOtherSchema and wire.ErrOtherTable make the coordinator send in full what it had named by its version.
var errOtherSchema = errors.New("this node has another version of the schema")

// sentSchema is the schema that a read was bound to.
type sentSchema struct {
	Base    schema.BaseID
	Name    string
	Version uint64
	Whole   []byte // JSON

	local *schema.Schema
}

// sendSchema names a schema by its version. It encodes it in full if whole is set, or if the schema is not the catalog's: a draft has a
// version number that another change may get.
func (n *Node) sendSchema(sch *schema.Schema, whole bool) (s sentSchema, err error) {
	s = sentSchema{Base: sch.Base, Name: sch.Name, Version: sch.Version}
	if published, _ := n.cat.Base(sch.Name); whole || published != sch {
		s.Whole, err = json.Marshal(sch)
	}
	return s, err
}

func (n *Node) receiveSchema(s sentSchema) (sch *schema.Schema, err error) {
	switch {
	case s.local != nil:
		return s.local, nil
	case s.Whole != nil:
		err = json.Unmarshal(s.Whole, &sch)
		return sch, err
	}
	if sch, ok := n.cat.Base(s.Name); ok && sch.Base == s.Base && sch.Version == s.Version {
		return sch, nil
	}
	return nil, errOtherSchema
}

func encodeLookups(lookups map[schema.TableID]plan.LookupRows) (map[schema.TableID][]byte, error) {
	images := map[schema.TableID][]byte{}
	for id, rows := range lookups {
		var image bytes.Buffer
		if _, err := rows.(io.WriterTo).WriteTo(&image); err != nil {
			return nil, err
		}
		images[id] = image.Bytes()
	}
	return images, nil
}

func decodeLookups(images map[schema.TableID][]byte, sch *schema.Schema) (_ catalog.Tables, err error) {
	rows := map[schema.TableID]*tables.Table{}
	for _, t := range sch.Tables {
		if image, sent := images[t.ID]; sent && err == nil {
			rows[t.ID], err = tables.Read(bufio.NewReader(bytes.NewReader(image)), t.Columns)
		}
	}
	return catalog.TablesOf(sch, rows), err
}

// encodeOutput returns a message that is valid as long as the buffer.
func encodeOutput(buffer *[]byte, id groupID, p output) (*readMessage, error) {
	if p.removal != nil {
		return &readMessage{Group: id, Removal: change.Encode(nil, &change.Change{Parts: []change.Part{p.removal}})}, nil
	}
	out := bytes.NewBuffer((*buffer)[:0])
	w := ipc.NewWriter(out, ipc.WithSchema(p.record.Schema()))
	err := errors.Join(w.Write(p.record), w.Close())
	*buffer = out.Bytes()
	return &readMessage{Group: id, Record: *buffer}, err
}

// decodeOutput calls use with the message's output.
func (m *readMessage) decodeOutput(use func(output) error) error {
	if m.Removal != nil {
		ch, err := change.Decode(m.Removal)
		if err != nil {
			return err
		}
		return use(output{removal: ch.Parts[0].(*change.DeleteEvents)})
	}
	r, err := ipc.NewReader(bytes.NewReader(m.Record))
	if err != nil {
		return err
	}
	defer r.Release()
	rec, err := r.Read()
	if err != nil {
		return err
	}
	return use(output{record: rec})
}
