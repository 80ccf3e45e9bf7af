package tile

import (
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// A sweep frees texts but not their codes. Under KEEP a dictionary of ids thus comes to have far more codes than texts, and
// would run out of them. Renumbering moves its texts into a new dictionary, and writes all blocks of its types anew.

const (
	// sparseShare: a dictionary is sparse if it has more than so many codes for each text.
	sparseShare = 4
	// manyCodes is the number of codes from which a sparse dictionary is renumbered however many events that moves.
	manyCodes = 1 << 28
	// maxCodes is the number of codes from which a dictionary refuses changes. It leaves room for the largest one.
	maxCodes = 1<<32 - 1<<28
)

func isSparse(d *column.Dict) bool {
	return d.Len() > column.PlainCodes && d.Len() > sparseShare*d.Held()
}

// renumberSparse renumbers the sparse dictionaries of TEXT properties where that is cheap, or has to be.
func (tx *Tx) renumberSparse() {
	for _, use := range dictUses(tx.types) {
		first := use.users[0]
		isText := tx.types[first.typ].info.props[first.slot].typ.Kind == schema.KindText
		if isText && isSparse(use.dict) && (use.dict.Len() >= manyCodes || use.events(tx.types) <= maxMoved) {
			tx.renumber(use)
		}
	}
}

func (tx *Tx) renumber(use dictUse) {
	fresh := column.NewPackedDict(tx.s.arena)
	newCode := tx.addUsedTexts(fresh, use)
	fresh.Reclaim() // it has had no readers
	tx.discardDict(use.dict)
	for _, user := range use.users {
		tx.editProp(user).texts = fresh
		tx.recodeType(&tx.types[user.typ], []move{{uint16(user.slot), newCode}})
	}
}

// exhausted says whether a property's dictionaries may run out of codes.
func (p *propInfo) exhausted() bool {
	return p.texts != nil && p.texts.Len() >= maxCodes || p.sets != nil && p.sets.Len() >= maxCodes
}
