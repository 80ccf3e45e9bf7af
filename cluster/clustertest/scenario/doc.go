// Package scenario tests what a user sees when features meet: loads, consent, mail, merges and restores. It has only tests.
//
// New cases are text scripts in testdata, with a folder for each topic. Those in testdata/open are the faults that are not fixed
// yet. docs/contributing/scripts.md describes the format and the commands.
package scenario
