// Package recorded checks that this tree opens what earlier releases have stored. It has only tests.
//
// A recording is an archive in testdata. It holds the data folder and the backup that a release's own program wrote, and that
// program's answers about them. The tests ask this tree the same. docs/contributing/recorded-data.md says how to add a recording.
package recorded
