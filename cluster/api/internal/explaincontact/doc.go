// Package explaincontact owns EXPLAIN CONTACT: why a contact satisfies a condition or not. It cuts the condition into its
// leaves, asks the engine for each leaf's truth and value, and finds the instant at which each will differ by the
// passing of time alone. It evaluates nothing itself: every truth that it tells is the engine's answer under some
// clock. It does not read texts or write answers (package api).
package explaincontact
