package standin

import "testing"

// A batch clears the elements of released holds, while the goroutine that prolongs the pause starts.
func TestRestoreSurvivesTheReleaseOfItsFirstHold(t *testing.T) {
	for range 1000 {
		r := restore{keeper: new(Keeper), patience: minPatience}
		if err := r.run(t.Context(), []*hold{{name: "released"}}); err != nil {
			t.Fatal(err)
		}
	}
}
