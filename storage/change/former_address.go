package change

import (
	"encoding/json"
	"math"

	"github.com/musterdb/muster/storage/schema"
)

// FormerAddress is an e-mail address or a telephone number that a contact has had in an attribute. Logs and images hold it as JSON.
type FormerAddress struct {
	Attr    schema.AttrID `json:"attr,omitempty"` // 0 in a shard's column, which belongs to one attribute
	Address string        `json:"address"`
	// Until is when another address took its place, in ms. It is Forever for the address of a contact that was merged into this one.
	Until int64 `json:"until"`
	// MergedID is the id of that contact.
	MergedID string `json:"merged,omitempty"`
}

// Forever is the Until of an address that the person has not given up.
const Forever = math.MaxInt64

// EncodeFormerAddresses is the inverse of DecodeFormerAddresses.
func EncodeFormerAddresses(all []FormerAddress) []byte {
	text, _ := json.Marshal(all) // it has only numbers and texts
	return text
}

// DecodeFormerAddresses returns nil for a text that is empty or damaged.
func DecodeFormerAddresses(text []byte) (all []FormerAddress) {
	if len(text) == 0 || json.Unmarshal(text, &all) != nil {
		return nil
	}
	return all
}
