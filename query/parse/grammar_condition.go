package parse

// The grammar of the segment language begins here, and continues in the other grammar_*.go files. Each type is one of participle's
// productions, and its tags, read from top to bottom, are the right-hand side:
//
//	'WORD'        a keyword in any case, or an operator
//	Int, Text     a token of that kind
//	@x            x, stored in the field
//	@@            the production or leaf that is the field's type
//	(?= x) (?! x) x must, or must not, come next; nothing is consumed
//
// Participle never backtracks here: an alternative that has consumed a token is final. rules.go says how the productions are run.

// conditionRule: country = 'PL' AND DID purchase.
type conditionRule struct {
	First nestedTerm    `parser:"@@"`
	Rest  *junctionRule `parser:"@@?"`
}

// junctionRule is what follows the first term. Only PostgreSQL's dialect mixes AND and OR without parentheses.
type junctionRule struct {
	Mixed *sqlJunctionRule `parser:"(?= 'AND' | 'OR' ) ( @@"`
	And   []joinedTerm     `parser:"| ( 'AND' @@ )+"`
	Or    []joinedTerm     `parser:"| ( 'OR' @@ )+ )"`
}

// termRule is an operand of AND or OR. A condition in parentheses is a value, and so a comparison without a test.
type termRule struct {
	Not        *token          `parser:"  @'NOT'"`
	Negated    *nestedTerm     `parser:"  @@"`
	IfClause   clauseAhead     `parser:"| (?= @@ )"`
	Clause     *clauseRule     `parser:"  @@"`
	Comparison *comparisonRule `parser:"| @@"`
}

// clauseRule is a condition that begins with a keyword.
type clauseRule struct {
	extent
	Did        *didRule        `parser:"  @@"`
	Rank       *rankRule       `parser:"| (?= 'IN' ( 'TOP' | 'BOTTOM' ) ) @@"`
	InSegment  *inSegmentRule  `parser:"| @@"`
	Object     *objectRule     `parser:"| @@"`
	Nth        *nthRule        `parser:"| @@"`
	Transition *transitionRule `parser:"| @@"`
	Same       *sameRule       `parser:"| @@"`
	Known      *knownRule      `parser:"| @@"`
	Reachable  *reachableRule  `parser:"| @@"`
	JSON       *treeLeaf       `parser:"| 'JSON' @@"`
}

// comparisonRule: ltv / orders > 50.
type comparisonRule struct {
	Subject subjectLeaf `parser:"@@"`
	IfTest  testAhead   `parser:"( (?= @@ )"`
	Test    *testRule   `parser:"  @@ )?"`
}

// testRule is a comparison without its left side.
type testRule struct {
	extent
	Relation *relationRule    `parser:"  @@"`
	Window   *windowRule      `parser:"| @@"`
	Not      bool             `parser:"| @'NOT'?"`
	In       *inRule          `parser:"  ( @@"`
	Between  *betweenRule     `parser:"  | @@"`
	Match    *matchRule       `parser:"  | @@ )"`
	Is       *isRule          `parser:"| @@"`
	Has      *hasRule         `parser:"| @@"`
	Subset   *subsetRule      `parser:"| @@"`
	SQL      *sqlOperatorRule `parser:"| @@"`
}

// relationRule: >= 18.
type relationRule struct {
	Operator   *token             `parser:"@( '=' | '<' | '<=' | '>' | '>=' | '<>' | '!=' )"`
	Quantified *sqlQuantifiedRule `parser:"( (?= ( 'ANY' | 'ALL' ) '(' ) @@"`
	Value      *sumLeaf           `parser:"| @@ )"`
}

// inRule: IN ('PL', 'DE'), IN LIST blocked.
type inRule struct {
	IsList    bool              `parser:"'IN' ( @'LIST'"`
	List      *token            `parser:"  @( Ident | Quoted )"`
	Parameter *parameterLeaf    `parser:"| (?= Param ) @@"`
	Query     *sqlSubselectLeaf `parser:"| @@"`
	Rows      *sqlRowsLeaf      `parser:"| @@"`
	Values    *inListLeaf       `parser:"| (?= '(' ) @@ )"`
}

// betweenRule: BETWEEN 25 AND 40.
type betweenRule struct {
	Low  sumLeaf  `parser:"'BETWEEN' @@"`
	High *sumLeaf `parser:"'AND' @@"`
}

// matchRule: LIKE '%.com', STARTS WITH 'a'.
type matchRule struct {
	extent
	Like     keywords       `parser:"  @( 'LIKE' | 'ILIKE' )"`
	Pattern  *sumLeaf       `parser:"  @@"`
	Escape   *sqlEscapeRule `parser:"  @@?"`
	Operator keywords       `parser:"| @( 'MATCHES' | 'CONTAINS' | ( 'STARTS' | 'ENDS' ) 'WITH' )"`
	Text     *sumLeaf       `parser:"  @@"`
}

// isRule: IS NOT NULL.
type isRule struct {
	Not      bool     `parser:"'IS' @'NOT'?"`
	Null     bool     `parser:"( @'NULL'"`
	Truth    *token   `parser:"| @( 'TRUE' | 'FALSE' )"`
	Distinct *sumLeaf `parser:"| 'DISTINCT' 'FROM' @@"`
	Unknown  bool     `parser:"| @'UNKNOWN' )"`
}

// hasRule tests a set: HAS 'vip', HAS ANY ('a', 'b').
type hasRule struct {
	IfQuantifier quantifierAhead `parser:"'HAS' ( (?= @@ )"`
	Quantifier   keywords        `parser:"  @( 'ANY' | 'ALL' | 'NONE' )"`
	Values       *listLeaf       `parser:"  ( (?= '(' ) @@"`
	Set          *setLeaf        `parser:"  | @@ )"`
	Value        *sumLeaf        `parser:"| @@ )"`
}

// subsetRule: SUBSET OF allowed_tags.
type subsetRule struct {
	Set *sumLeaf `parser:"'SUBSET' 'OF' @@"`
}
