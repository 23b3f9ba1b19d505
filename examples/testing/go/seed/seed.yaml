topics:
  orders: 1
  invoices: 1
