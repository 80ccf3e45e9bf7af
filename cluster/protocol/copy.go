package protocol

import "github.com/musterdb/muster/query/diag"

// CopyProgress is how far the COPY of an uploaded file has come.
type CopyProgress struct {
	Rows int64 `json:"rows"`
	// Done of Total is the share of the file that is read. Total is 0 if it is not known.
	Done  int64 `json:"done"`
	Total int64 `json:"total"`
}

// Copied is what the COPY of an uploaded file did, or in a dry run would do. It is also filled if an error ended the COPY.
type Copied struct {
	FileColumns []string       `json:"file_columns,omitempty"`
	Columns     []CopiedColumn `json:"columns,omitempty"` // of a dry run
	Stored      int64          `json:"stored"`            // rows
	Created     uint64         `json:"created"`           // contacts, or rows of a look-up; a dry run does not count them
	Rejected    int64          `json:"rejected"`
	Filtered    int64          `json:"filtered,omitempty"`   // rows that WHERE has left out
	Lifted      uint64         `json:"lifted,omitempty"`     // contacts whose withdrawn consent the rows make true again
	Rejections  []Rejection    `json:"rejections,omitempty"` // the first ones
	Compared    *Compared      `json:"compared,omitempty"`   // absent after a first load, and if AGAIN has stored all rows
	Notes       []string       `json:"notes,omitempty"`
	// Remarks has as data those Notes that repeat no other field.
	Remarks []Remark `json:"remarks,omitempty"`

	Reasons  []RejectedRows `json:"reasons,omitempty"` // of all rejected rows, the most frequent first
	Triggers *Triggers      `json:"triggers,omitempty"`
	Sample   [][]string     `json:"sample,omitempty"` // the first rows as the file has them, if only these were asked for
	Choices  []CopyChoice   `json:"choices,omitempty"`
	// HeaderLine is the line with the names of the columns, if that was sought below a heading.
	HeaderLine int `json:"header_line,omitempty"`
	// Sum is that of the property which a dry run was asked to add up, if it has numbers.
	Sum string `json:"sum,omitempty"`
}

// Remark is a note without its advice on what to write into the statement.
type Remark struct {
	Code    string       `json:"code,omitempty"` // new_columns and renamed_columns tell what a dry run has in Columns
	Text    string       `json:"text"`
	Choices []CopyChoice `json:"choices,omitempty"`
}

// CopyChoice is an option of COPY that a message proposes.
type CopyChoice struct {
	About string `json:"about"` // the message: that of the error, a note, or the reason of a rejected row
	Name  string `json:"name"`
	Value string `json:"value"` // without quotes
}

// RejectedRows counts the rows that were rejected for one reason.
type RejectedRows struct {
	Reason   string      `json:"reason"` // with its column, and with … in the place of a value
	Rows     int64       `json:"rows"`
	Examples []Rejection `json:"examples,omitempty"` // the first ones whose lines are known
	// NoContact says that no contact has the value by which these rows name theirs.
	NoContact bool `json:"no_contact,omitempty"`
	// SeveralContacts says that more than one has it.
	SeveralContacts bool `json:"several_contacts,omitempty"`
	// Question is set if an answer would let these rows in.
	Question *diag.Question `json:"question,omitempty"`
}

// Compared counts the rows that fit by how they relate to what was stored.
type Compared struct {
	New int64 `json:"new"`

	// These are of events.
	AlreadyIn      int64 `json:"already_in,omitempty"`
	Differing      int64 `json:"differing,omitempty"`       // their stored event has other values, and stays
	FirstDiffering int64 `json:"first_differing,omitempty"` // the line of the first of them
	Replaced       int64 `json:"replaced,omitempty"`
	RepeatedIDs    int64 `json:"repeated_ids,omitempty"` // left out, because another row of the file has their id
	Removed        int64 `json:"removed,omitempty"`      // stored events of a replaced range that the file lacks

	// These are of contacts, objects and the rows of look-ups.
	Updated   int64 `json:"updated,omitempty"`
	Unchanged int64 `json:"unchanged,omitempty"`
	Existing  int64 `json:"existing,omitempty"` // left out by only_new
	Missing   int64 `json:"missing,omitempty"`  // left out by only_existing

	// ChangedRecords is how many stored contacts, objects or rows of a look-up the Updated rows change. Only a dry run counts them.
	ChangedRecords int64 `json:"changed_records,omitempty"`
}

// ComparisonMedia is the type of the bodies in which COPY asks about the stored rows, and is answered.
const ComparisonMedia = "application/vnd.muster.comparison"

// CopiedColumn is an attribute or property that a file fills.
type CopiedColumn struct {
	Name   string   `json:"name"`
	Type   string   `json:"type"`
	From   string   `json:"from"` // the column or expression
	New    bool     `json:"new"`
	Note   string   `json:"note,omitempty"` // why it is read as it is
	Values []string `json:"values"`         // of the first rows
}

// Rejection is a row that does not fit.
type Rejection struct {
	Line   int64  `json:"line"` // or the row's number in a format without lines
	Column string `json:"column,omitempty"`
	Reason string `json:"reason"`

	// These are the reason as data, as far as it is known so; see tabular.Cause.
	Code    string `json:"code,omitempty"`
	Value   string `json:"value,omitempty"`
	Type    string `json:"type,omitempty"`
	Problem string `json:"problem,omitempty"`
}
