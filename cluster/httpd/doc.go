// Package httpd owns the HTTP frontend: paths, formats, compression, status codes, where credentials stand, and the guard
// against pages of other origins. It is a codec over cluster/api: it decides nothing about statements, rows or rights.
package httpd
