models:
  - name: customers
    columns:
      - name: id
        data_tests:
          - unique
          - relationships: {arguments: {to: "ref('totals')", field: contact}}
