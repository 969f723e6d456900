-- compatible: only other functions have called these.

DROP FUNCTION IF EXISTS skein_change_setting, skein_change_request, skein_remember_change,
    skein_recall_change, skein_repeat_change;
