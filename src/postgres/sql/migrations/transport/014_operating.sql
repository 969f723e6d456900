-- compatible: the functions that earlier programs call keep their parameters and results.

-- Version 6 of the shared format has this column, so another program may have added it. It is in epoch
-- seconds, and older programs leave it NULL. The new function `skein_harel_publish_at` writes it.
ALTER TABLE harel_transport_messages ADD COLUMN IF NOT EXISTS published_at DOUBLE PRECISION;
