package main

import (
	"log"
	"strings"
	"testing"
)

func TestEveryMessageIsDeliveredOnceAndInOrder(t *testing.T) {
	var out strings.Builder
	err := run(t.Context(), log.New(&out, "", 0))
	if err != nil || !strings.HasSuffix(out.String(), "600 of 600 messages delivered, 0 twice or out of order\n") {
		t.Errorf("got error %v and output\n%s", err, &out)
	}
}
