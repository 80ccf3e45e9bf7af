package engine

import (
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Texts are the different texts of an attribute, or of an event's property, in the shard's dictionary. That of a property
// may also have the texts of other event types' properties of its name.
type Texts struct{ dict *column.Dict }

// WithTexts calls f with the texts of a property of an event, or of an attribute where event is 0. They are valid during
// the call only.
func (s *Shard) WithTexts(event schema.EventID, attr schema.AttrID, prop schema.PropID, f func(Texts)) error {
	return s.Read(func(v *storage.View) error {
		if event != 0 {
			f(Texts{v.Events.Texts(event, prop)})
			return nil
		}
		f(Texts{v.Dict(attr)})
		return nil
	})
}

// Whole says whether the dictionary holds every text that there is: a column of nearly as many texts as rows keeps
// most of them elsewhere.
func (t Texts) Whole() bool { return t.dict == nil || !t.dict.Closed() }

// Len returns how many texts there are, or were since the server began.
func (t Texts) Len() int {
	if t.dict == nil {
		return 0
	}
	return t.dict.Len()
}

// Has says whether a text is there.
func (t Texts) Has(text string) bool {
	if t.dict == nil {
		return false
	}
	_, ok := t.dict.Code([]byte(text))
	return ok
}

// Each calls f with at most a number of the texts, in the order in which they came. They alias memory.
func (t Texts) Each(most int, f func(string)) {
	for code := range min(t.Len(), most) {
		if text := t.dict.Text(uint32(code)); t.Has(text) { // what was forgotten is not found
			f(text)
		}
	}
}
