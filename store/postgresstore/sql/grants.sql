GRANT SELECT, INSERT, UPDATE, DELETE ON {locks}, {queue}, {shared}, {values} TO {role};
GRANT SELECT, INSERT, UPDATE ON {meta} TO {role};
