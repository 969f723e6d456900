-- compatible: the functions of 0.3 keep their parameters and results.
--
-- `skein_harel_finish` has the new verb `shelve`.
-- `skein_harel_claim` can skip crash suspects.

-- About the time of the last claim; see functions/transport/wrong_clock.sql. It has at most one row.
CREATE TABLE IF NOT EXISTS skein_harel_clock (
    is_only BOOLEAN PRIMARY KEY DEFAULT true CHECK (is_only),
    seen_at DOUBLE PRECISION NOT NULL
);
