# Each kind of test passes once and finds rows once, so that the counts are compared too.
sources:
  - name: public
    tables:
      - name: contacts
        columns:
          - name: id
            data_tests: [unique, not_null]
          - name: note
            data_tests: [unique, not_null]
          - name: country
            data_tests:
              - accepted_values: {arguments: {values: [PL, DE, FR]}}
              - accepted_values: {arguments: {values: [PL]}, config: {where: age > 30}}
      - name: purchase
        columns:
          - name: contact
            data_tests:
              - relationships: {arguments: {to: "source('public', 'contacts')", field: id}}
              - relationships: {arguments: {to: "source('segments', 'big')", field: id}}
  - name: segments
    tables:
      - name: big
