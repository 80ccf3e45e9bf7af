// Package scan owns which values of one column chunk fit a range, a list or a test of texts. A test looks at the chunk's
// bounds first, and at the values only where these leave it open. Plain texts have no bounds: there the hashes, the endings
// and a search for literals leave few rows to be tested. The texts of a dictionary are tested as rows show their codes.
// It knows no statements; package eval makes conditions of its tests.
package scan
