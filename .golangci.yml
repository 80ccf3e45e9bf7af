version: "2"
run:
  timeout: 1h # in the gate it runs only while a core is idle
issues:
  max-same-issues: 0
  max-issues-per-linter: 0
linters:
  default: none
  enable:
    - errcheck
    - govet
    - ineffassign
    - staticcheck
    - unused
    - unconvert
    - misspell
    - bodyclose
    - errorlint
    - nolintlint
    - usestdlibvars
    - wastedassign
  settings:
    misspell:
      locale: UK
      ignore-rules: [analyze, center, color, flavored, finalize, finalized, finalizes, humanize, leveler, serialize, unauthorized] # words of SQL, HTML, HTTP, Arrow and Go, of a library, of the terminal, of a standard and of the command line
    errcheck:
      exclude-functions:
        - (io.Closer).Close
        - (*os.File).Close
        - (net.Listener).Close
        - (net/http.ResponseWriter).Write
        - (*net/http.Server).Close
        - (*bufio.Writer).WriteString # its error comes back from Flush
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
  exclusions:
    rules:
      - path: _test\.go
        linters: [errcheck, bodyclose]
