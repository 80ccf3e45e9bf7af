package ast

// Insert is INSERT INTO table [AS alias] (column, …) VALUES (value, …), … | SELECT … [ON CONFLICT …] [RETURNING …].
type Insert struct {
	Base       *Ident `ast:"optional"` // of base.public.table
	Table      Ident
	As         *Ident `ast:"optional"`
	Columns    []Ident
	Rows       []ValuesRow `ast:"optional"`
	Query      *Select     `ast:"optional"` // in place of Rows
	OnConflict *OnConflict `ast:"optional"`
	Returning  *Returning  `ast:"optional"`
}

// OnConflict is ON CONFLICT [(column, …) | ON CONSTRAINT name] DO NOTHING, or DO UPDATE SET column = value, … [WHERE condition]. Its
// expressions may name excluded.column.
type OnConflict struct {
	Key        []Ident  `ast:"optional"`
	Constraint *Ident   `ast:"optional"`
	Set        []Assign `ast:"optional"` // nil with DO NOTHING
	Where      Expr     `ast:"optional"`
}

// Returning is the select list with which a write answers the rows that it has changed.
type Returning struct{ Items []Item }

func (*Insert) stmt() {}

// ReturningOf returns the RETURNING of a statement, or nil.
func ReturningOf(stmt Stmt) *Returning {
	switch s := stmt.(type) {
	case *Insert:
		return s.Returning
	case *Update:
		return s.Returning
	case *DeleteContacts:
		return s.Returning
	case *DeleteEvents:
		return s.Returning
	}
	return nil
}

// BaseOfWrite returns the base that stands before the table of an INSERT, an UPDATE or a DELETE FROM, or nil.
func BaseOfWrite(stmt Stmt) *Ident {
	switch s := stmt.(type) {
	case *Insert:
		return s.Base
	case *Update:
		return s.Base
	case *DeleteContacts:
		return s.Base
	case *DeleteEvents:
		return s.Base
	}
	return nil
}

// JoinedTo returns the other tables of UPDATE … FROM or DELETE … USING, or nil.
func JoinedTo(stmt Stmt) *Source {
	switch s := stmt.(type) {
	case *Update:
		return s.From
	case *DeleteContacts:
		return s.Using
	case *DeleteEvents:
		return s.Using
	}
	return nil
}

func (e *expressions) insert(s *Insert) {
	for _, row := range s.Rows {
		e.add(row.Values...)
	}
	if s.Query != nil {
		e.query(s.Query)
	}
	var where Expr
	if s.OnConflict != nil {
		e.assigns(s.OnConflict.Set)
		where = s.OnConflict.Where
	}
	e.endOfWrite(nil, where, s.Returning)
}

func (e *expressions) endOfWrite(joined *Source, where Expr, returning *Returning) {
	e.source(joined)
	e.add(where)
	if returning != nil {
		e.items(returning.Items)
	}
}
