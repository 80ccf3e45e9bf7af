// Package manual owns the reference of the language. From the parser's productions and forms, the tables of functions and
// its own tables of operators and examples, it makes the syntax, the functions and the grammar in docs/reference, and the topics of help.
// Tests derive random statements from the grammar and parse them, and run every example. It explains; it decides nothing.
package manual
