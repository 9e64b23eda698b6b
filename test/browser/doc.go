// Package browser tests the console in headless Chromium. It is a separate module, so that
// users of Holdfast do not depend on chromedp.
//
//	go test -tags soak .
//	go test -tags soak -run Screenshots . -screenshots DIR
//
// HOLDFAST_CHROMIUM selects another browser than the chromium on the PATH.
package browser
