package client

import "context"

// Sought is the values by which the rows of one block of a load name their contacts.
type Sought struct {
	Load   uint64   `json:"load,omitempty"` // its producer; 0 asks without a load
	Block  uint64   `json:"block"`
	First  bool     `json:"first,omitempty"` // of a run of the statement
	Again  bool     `json:"again,omitempty"` // the block may have been sent before, and is to get the answer of then
	By     string   `json:"by"`              // the attribute
	Values []string `json:"values"`
	More   bool     `json:"more,omitempty"` // further blocks are likely to follow
	// Creates has an address that nobody has answered with the id for a new contact.
	Creates bool `json:"creates,omitempty"`
	// Former asks who has had each unknown address.
	Former bool `json:"former,omitempty"`
}

// Match is whom a row names: one contact, several, or nobody.
type Match struct {
	ID      string `json:"id"`
	Several bool   `json:"several"`
	// ErasedAt is when somebody with the address of a new contact was erased, in ms, or 0.
	ErasedAt int64 `json:"erased_at"`
	// Former has those who have had the value, if no contact has it now.
	Former []FormerHolder `json:"former"`
}

// FormerHolder is a contact that has had an address, before a merge or a correction.
type FormerHolder struct {
	ID       string `json:"id"`
	Until    int64  `json:"until"`     // ms
	MergedID string `json:"merged_id"` // of the merged contact that had it, if any
}

// FindContacts returns whom each value names. The blocks before must be recorded as in.
func (c *Client) FindContacts(ctx context.Context, base string, s Sought) (found []Match, err error) {
	err = c.decodePatiently(ctx, loadStep(base, "/loads/find", s), &found)
	return found, err
}
