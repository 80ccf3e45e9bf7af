package ast

import (
	"slices"
	"strings"
)

// ValueAsOf is the function that attribute AS OF column is in the tree.
const ValueAsOf = "as_of"

var instantWords = []string{"current_date", "current_timestamp", "localtimestamp", "now", "today", "yesterday", "interval", "pg_catalog"}

// BeginsInstant says whether a word after AS OF is no column, because it begins a fixed instant or is often meant as one.
func BeginsInstant(word string) bool { return slices.Contains(instantWords, strings.ToLower(word)) }
