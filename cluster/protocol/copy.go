package protocol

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
	Rejections  []Rejection    `json:"rejections,omitempty"` // the first ones
	Notes       []string       `json:"notes,omitempty"`
}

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
}
