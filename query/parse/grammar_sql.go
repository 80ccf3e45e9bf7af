package parse

// The productions of SQL's other spellings of conditions. The published grammar leaves out whatever has a name that begins with sql.

// sqlJunctionRule follows the first term in PostgreSQL's dialect, where AND binds more tightly than OR.
type sqlJunctionRule struct {
	IfDialect ofPostgresCaller    `parser:"(?= @@ )"`
	And       []joinedTerm        `parser:"( 'AND' @@ )*"`
	Or        []joinedConjunction `parser:"( 'OR' @@ )*"`
}

type sqlConjunctionRule struct {
	First nestedTerm   `parser:"@@"`
	And   []joinedTerm `parser:"( 'AND' @@ )*"`
}

// sqlQuantifiedRule follows a comparison operator: ANY (SELECT …), ALL ('{a,b}'), ANY (tags).
type sqlQuantifiedRule struct {
	Quantifier *token            `parser:"@( 'ANY' | 'ALL' )"`
	Query      *sqlSubselectLeaf `parser:"( @@"`
	Array      *sqlArrayLeaf     `parser:"| (?= '(' Text ) @@"`
	Set        *factorLeaf       `parser:"| @@ )"`
}

// sqlOperatorRule has the operators for regular expressions, LIKE, arrays and nulls.
type sqlOperatorRule struct {
	Operator *token   `parser:"  @( '~' | '~*' | '!~' | '!~*' | '~~' | '~~*' | '!~~' | '!~~*' | '@>' | '<@' | '&&' )"`
	Value    *sumLeaf `parser:"  @@"`
	Null     keywords `parser:"| @( 'ISNULL' | 'NOTNULL' )"`
}

type sqlEscapeRule struct {
	Character *token `parser:"(?= 'ESCAPE' Text ) 'ESCAPE' @Text"`
}
