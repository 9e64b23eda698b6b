SELECT id, arrival FROM $queue WHERE id IN ($ids) $unlimited
