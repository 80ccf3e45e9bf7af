package changes

import (
	"cmp"
	"runtime"
	"slices"
	"sort"
	"strconv"

	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// What one answer has at most, unless it is for a single record.
const (
	maxAnswerEvents = 1 << 16
	maxAnswerBytes  = 16 << 20
)

const usualRowBytes = 96

// Request asks a shard for the rows of some records.
type Request struct {
	Version uint64 // of the schema that Tables are of
	Clock   int64  // ms; events that KEEP has ended by then are left out
	Tables  []Table
	Wanted  []Wanted
}

// Wanted is the rows of one record.
type Wanted struct {
	Table int // an index of Request.Tables
	Row   uint32
	Timed bool // as in Ref
	Time  int64
}

// Answer has the contact and the rows for each of Request.Wanted.
type Answer struct {
	// Outdated says that the shard has a newer schema, whose columns the request may lack. TooLarge asks for fewer records at once. With
	// either, the answer has nothing else.
	Outdated, TooLarge bool

	Text []byte
	Ends []int // in Text: of the first id, of its rows, of the second id, and so on
}

// Of returns the contact's id, which is empty if the row number has none now, and the rows as objects of JSON with commas between them.
func (a *Answer) Of(wanted int) (id, rows []byte) {
	begin := 0
	if wanted > 0 {
		begin = a.Ends[2*wanted-1]
	}
	return a.Text[begin:a.Ends[2*wanted]], a.Text[a.Ends[2*wanted]:a.Ends[2*wanted+1]]
}

// Read answers a request.
func Read(v *storage.View, q *Request) *Answer {
	if v.Schema().Version > q.Version {
		return &Answer{Outdated: true}
	}
	r := reader{view: v, request: q, labels: make([][]string, len(q.Tables))}
	if slices.ContainsFunc(q.Tables, func(t Table) bool { return t.ID != schema.ContactsTable }) {
		r.events = make([]foundEvent, 0, len(q.Wanted))
		r.text = make([]byte, 0, usualRowBytes*len(q.Wanted))
	}
	for i, t := range q.Tables {
		for _, c := range t.Columns {
			r.labels[i] = append(r.labels[i], string(rowtext.AppendJSONText([]byte(","), c.Name))+":")
		}
		if ev, isEvent := v.Schema().EventByID(t.ID); isEvent {
			first := len(r.events)
			r.findEvents(i, ev)
			r.writeEvents(i, ev, r.events[first:])
		}
		if r.tooLarge() {
			return &Answer{TooLarge: true}
		}
	}
	return r.answer()
}

// reader finds and writes events block by block, since that is how they are stored, and then puts them into the order of the request.
type reader struct {
	view    *storage.View
	request *Request
	labels  [][]string // by table and column: what stands before the value
	events  []foundEvent
	text    []byte // of events
}

type foundEvent struct {
	tile.Ref
	wanted     int
	begin, end int // in reader.text
}

func (r *reader) tooLarge() bool {
	return len(r.request.Wanted) > 1 && (len(r.events) > maxAnswerEvents || len(r.text) > maxAnswerBytes)
}

func (r *reader) findEvents(table int, ev *schema.EventType) {
	oldest := int64(0)
	if ev.Keep != 0 {
		oldest = r.request.Clock - ev.Keep.Milliseconds() + 1
	}
	whole := map[int]map[uint16][]int{} // by chunk and row: the indexes of Wanted
	for i, w := range r.request.Wanted {
		switch chunk := int(w.Row / schema.ChunkRows); {
		case w.Table != table || !r.view.Alive(w.Row) || r.tooLarge():
		case w.Timed && w.Time < oldest:
		case w.Timed:
			r.findAt(ev.ID, i)
		case whole[chunk] == nil:
			whole[chunk] = map[uint16][]int{uint16(w.Row): {i}}
		default:
			whole[chunk][uint16(w.Row)] = append(whole[chunk][uint16(w.Row)], i)
		}
	}
	for chunk, rows := range whole {
		r.findAllOf(ev.ID, chunk, rows, oldest)
	}
}

// findAt finds the events that one of Wanted has at its time. Most blocks are in the order of time, and need no scan.
func (r *reader) findAt(event schema.EventID, wanted int) {
	w := &r.request.Wanted[wanted]
	events := r.view.Tile(event, int(w.Row/schema.ChunkRows))
	if events == nil || events.From(w.Time) == len(events.Blocks()) {
		return
	}
	block := events.Blocks()[events.From(w.Time)] // blocks do not share an instant
	if !block.InTimeOrder() {
		r.scanAt(event, wanted)
		return
	}
	const fewAtOneTime = 64
	rows := block.Rows()
	first := sort.Search(len(rows), func(i int) bool { return block.Time(i) >= w.Time })
	if first+fewAtOneTime < len(rows) && block.Time(first+fewAtOneTime) == w.Time {
		r.scanAt(event, wanted)
		return
	}
	for i := first; i < len(rows) && block.Time(i) == w.Time; i++ {
		if rows[i] == uint16(w.Row) {
			r.events = append(r.events, foundEvent{Ref: tile.Ref{Event: event, Time: w.Time, Block: block, Index: i}, wanted: wanted})
		}
	}
}

func (r *reader) scanAt(event schema.EventID, wanted int) {
	w := &r.request.Wanted[wanted]
	for found := range r.view.Events.EventsOf(event, w.Row, w.Time, w.Time) {
		r.events = append(r.events, foundEvent{Ref: found, wanted: wanted})
	}
}

// findAllOf finds the events of some rows of a chunk from a time on, in one pass.
func (r *reader) findAllOf(event schema.EventID, chunk int, rows map[uint16][]int, oldest int64) {
	events := r.view.Tile(event, chunk)
	if events == nil {
		return
	}
	var isWanted [schema.ChunkRows / 64]uint64
	for row := range rows {
		isWanted[row/64] |= 1 << (row % 64)
	}
	for _, block := range events.Blocks() {
		for i, row := range block.Rows() {
			if isWanted[row/64]>>(row%64)&1 == 0 || block.Time(i) < oldest {
				continue
			}
			for _, wanted := range rows[row] {
				r.events = append(r.events, foundEvent{Ref: tile.Ref{Event: event, Time: block.Time(i), Block: block, Index: i}, wanted: wanted})
			}
		}
		if r.tooLarge() {
			return
		}
	}
}

func (r *reader) writeEvents(table int, ev *schema.EventType, events []foundEvent) {
	columns := r.request.Tables[table].Columns
	readers := make([]tile.PropReader, len(columns))
	stored := r.view.Schema().StoredProperties(ev)
	isStored := make([]bool, len(columns)) // the shard may not have heard of a new property yet
	for k, c := range columns {
		isStored[k] = slices.ContainsFunc(stored, func(p schema.Property) bool { return uint32(p.ID) == c.ID })
	}
	for i := 0; i < len(events) && !r.tooLarge(); i++ {
		e := &events[i]
		b := r.text
		e.begin = len(b)
		if !ev.Object {
			b = append(calendar.AppendTimestamp(append(b, `,"time":"`...), e.Time), '"')
			if ids := e.Block.IDs(); ids != nil && ids[e.Index] != 0 {
				b = rowtext.AppendJSONValue(append(b, `,"event_id":`...), schema.Value{Kind: schema.KindKey, I: int64(ids[e.Index])})
			}
		}
		for k, c := range columns {
			if isStored[k] {
				values, place := readers[k].At(e.Block, schema.PropID(c.ID), e.Index)
				b = appendCell(b, r.labels[table][k], values, place)
			}
		}
		b[e.begin] = '{' // in place of the first comma. An event has a time, and an object an id
		r.text = append(b, '}')
		e.end = len(r.text)
	}
}

// appendCell appends a value with its label, or nothing if it is null.
func appendCell(b []byte, label string, values *column.Chunk, place int) []byte {
	switch {
	case values == nil:
		return b
	case values.Type().Kind == schema.KindInt:
		return strconv.AppendInt(append(b, label...), values.Int(place), 10)
	}
	return rowtext.AppendJSONValue(append(b, label...), values.Value(place))
}

func (r *reader) answer() *Answer {
	wanted := r.request.Wanted
	a := &Answer{Text: make([]byte, 0, max(len(r.text), usualRowBytes*len(wanted))+usualRowBytes/4*len(wanted)), Ends: make([]int, 0, 2*len(wanted))}
	events := r.events
	slices.SortStableFunc(events, func(a, b foundEvent) int { return cmp.Compare(a.wanted, b.wanted) })
	// The ids lie far apart in memory. Read in one loop, they are waited for together.
	read := byte(0)
	for _, w := range wanted {
		if r.view.Alive(w.Row) {
			read += r.view.IDColumn(int(w.Row / schema.ChunkRows)).Chunk().Warm(int(w.Row % schema.ChunkRows))
		}
	}
	runtime.KeepAlive(read)
	for i, w := range wanted {
		begin := len(a.Text)
		if r.view.Alive(w.Row) {
			a.Text = r.view.AppendID(a.Text, w.Row)
		}
		id := a.Text[begin:]
		a.Ends = append(a.Ends, len(a.Text))
		if len(id) > 0 && r.request.Tables[w.Table].ID == schema.ContactsTable {
			a.Text = r.appendContact(a.Text, id, w)
		}
		for separator := ""; len(events) > 0 && events[0].wanted == i; events, separator = events[1:], "," {
			a.Text = append(append(a.Text, separator...), r.text[events[0].begin:events[0].end]...)
		}
		a.Ends = append(a.Ends, len(a.Text))
		if len(wanted) > 1 && len(a.Text) > 2*maxAnswerBytes {
			return &Answer{TooLarge: true}
		}
	}
	return a
}

func (r *reader) appendContact(b, id []byte, w Wanted) []byte {
	b = rowtext.AppendJSONText(append(b, `{"id":`...), string(id))
	for k, c := range r.request.Tables[w.Table].Columns {
		values, place := r.view.Cell(schema.AttrID(c.ID), w.Row)
		b = appendCell(b, r.labels[w.Table][k], values, place)
	}
	return append(b, '}')
}
