SELECT data FROM pg_logical_slot_peek_changes('unread', NULL, NULL) WHERE data LIKE 'table public.%';
SELECT data FROM pg_logical_slot_peek_changes('unread', NULL, NULL) WHERE data LIKE 'message%';
