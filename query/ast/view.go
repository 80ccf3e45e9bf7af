package ast

// OptionDialect is the option by which CREATE VIEW has another dialect than its request.
const OptionDialect = "dialect"

// CreateView is CREATE [OR REPLACE] VIEW [IF NOT EXISTS] name [(column, …)] [WITH (options)] AS SELECT ….
type CreateView struct {
	Base    *Ident `ast:"optional"` // of base.public.name
	Name    Ident
	Columns []Ident  `ast:"optional"` // new names for the first columns
	Options []Option `ast:"optional"`
	Query   *Select
	QueryAt Span

	Replace     bool
	IfNotExists bool
}

// DropView is DROP VIEW [IF EXISTS] name [CASCADE].
type DropView struct {
	Base *Ident `ast:"optional"` // of base.public.name
	Name Ident

	IfExists bool
	Cascade  bool
}

// RenameView is RENAME VIEW name TO name, or ALTER VIEW | TABLE name RENAME TO name.
type RenameView struct {
	Base     *Ident `ast:"optional"` // of base.public.name
	Name, To Ident
}

func (*CreateView) stmt() {}
func (*DropView) stmt()   {}
func (*RenameView) stmt() {}

// ChangesViews says whether a statement is one of these three.
func ChangesViews(s Stmt) bool {
	switch s.(type) {
	case *CreateView, *DropView, *RenameView:
		return true
	}
	return false
}

// ViewOrigin marks a name of WITH that stands for a view. No text has such a name: package views adds it.
type ViewOrigin struct {
	Dialect Dialect
	// IsApart says that the statement mixes dialects. The SELECT must then be bound by itself, and not be merged into its reader.
	IsApart bool
}
