-- Sets Holdfast's application ID ("Hold") and the format version.
PRAGMA application_id = 1215261796;
PRAGMA user_version = 1;
