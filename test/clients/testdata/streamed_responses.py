"""The warning about a stream that escapes its lock, with the frameworks' own responses."""

import asyncio
import io
import unittest
from unittest import mock

import django.conf
import django.http
import flask
import starlette.responses

import holdfast.testing

django.conf.settings.configure()


def rows():
    yield b"a"
    yield b"b"


async def rows_async():
    yield b"a"
    yield b"b"


class StreamedResponses(unittest.TestCase):
    def setUp(self):
        self.locked = self.enterContext(holdfast.testing.store()).lock("k")
        self.enterContext(flask.Flask(__name__).test_request_context())
        self.warning = self.enterContext(mock.patch.object(holdfast._report.log, "warning"))

    def warnings_of(self, result):
        holdfast._report._warned.clear()
        self.warning.reset_mock()
        view = self.locked(lambda: result)
        for _ in range(2):
            self.assertIs(view(), result)
        return self.warning.call_count

    def test_warning_advises_no_lock_in_a_generator_that_asgi_may_abandon(self):
        self.warnings_of(starlette.responses.StreamingResponse(rows()))
        self.assertIn("hold the lock while the response is sent", str(self.warning.call_args))
        self.assertNotIn("inside the generator", str(self.warning.call_args))

    def test_unstarted_generator_gets_one_warning(self):
        for response in (
            starlette.responses.StreamingResponse(rows()),
            starlette.responses.StreamingResponse(rows_async()),
            django.http.StreamingHttpResponse(rows()),
            django.http.StreamingHttpResponse(rows_async()),
            flask.Response(rows()),
            (flask.Response(rows()), 200),
            (rows(), {"Content-Type": "text/csv"}),
        ):
            self.assertEqual(self.warnings_of(response), 1, response)

    def test_stream_with_context_gets_a_warning_and_stays_whole(self):
        response = flask.Response(flask.stream_with_context(rows()))
        self.assertEqual(self.warnings_of(response), 1)
        self.assertEqual(response.get_data(), b"ab")

    def test_files_and_finished_responses_get_no_warning(self):
        for response in (
            starlette.responses.StreamingResponse(io.BytesIO(b"a")),
            starlette.responses.StreamingResponse(iter([b"a"])),
            starlette.responses.FileResponse(__file__),
            starlette.responses.JSONResponse({}),
            django.http.FileResponse(io.BytesIO(b"a")),
            django.http.StreamingHttpResponse([b"a"]),
            django.http.JsonResponse({}),
            flask.send_file(io.BytesIO(b"a"), "text/plain"),
            (flask.jsonify({}), 200),
            mock.Mock(spec=flask.Response),
            (),
        ):
            self.assertEqual(self.warnings_of(response), 0, response)

    def test_coroutine_gets_a_warning_only_if_its_generator_has_not_started(self):
        @self.locked
        async def view(steps):
            body = rows_async()
            for _ in range(steps):
                await anext(body, None)
            return starlette.responses.StreamingResponse(body)

        for steps, warnings in ((3, 0), (1, 0), (0, 1)):
            asyncio.run(view(steps))
            self.assertEqual(self.warning.call_count, warnings, steps)
