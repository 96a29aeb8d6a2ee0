CREATE TABLE accounts (id TEXT PRIMARY KEY, deposit INTEGER, fence BIGINT DEFAULT 0);
CREATE TABLE payments (id TEXT PRIMARY KEY, payer TEXT, payee TEXT, amount INTEGER, memo TEXT);
CREATE TABLE invoices (id TEXT PRIMARY KEY, account TEXT, amount INTEGER, state TEXT DEFAULT 'open');

CREATE VIEW balances AS SELECT id, deposit
  + (SELECT coalesce(sum(amount), 0) FROM payments WHERE payee = accounts.id)
  - (SELECT coalesce(sum(amount), 0) FROM payments WHERE payer = accounts.id) AS balance
FROM accounts;
