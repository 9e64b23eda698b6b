"""The refusal of a stream that would escape its lock, with the frameworks' own responses."""

import asyncio
import contextvars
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

    def refusal_of(self, result):
        try:
            self.assertIs(self.locked(lambda: result)(), result)
        except TypeError as error:
            return str(error)
        finally:
            self.assertEqual(holdfast.holders("k"), [])
        return None

    def test_error_advises_no_lock_in_a_generator_that_asgi_may_abandon(self):
        message = self.refusal_of(starlette.responses.StreamingResponse(rows()))
        self.assertIn("hold the lock while the response is sent", message)
        self.assertNotIn("inside the generator", message)

    def test_stream_may_adopt_a_detached_lock(self):
        @self.locked
        def view():
            def body(handle):
                with holdfast.adopt(handle):
                    yield b"a"

            return flask.Response(body(holdfast.current_lease().detach()))

        self.assertEqual(view().get_data(), b"a")
        self.assertEqual(holdfast.holders("k"), [])

    def test_unstarted_generator_is_refused(self):
        for response in (
            starlette.responses.StreamingResponse(rows()),
            starlette.responses.StreamingResponse(rows_async()),
            django.http.StreamingHttpResponse(rows()),
            django.http.StreamingHttpResponse(rows_async()),
            flask.Response(rows()),
            (flask.Response(rows()), 200),
            (rows(), {"Content-Type": "text/csv"}),
        ):
            self.assertTrue(self.refusal_of(response), response)

    def test_stream_with_context_fails_only_its_own_request(self):
        app = flask.Flask(__name__)
        app.logger.disabled = True
        app.get("/stream", endpoint="stream")(
            self.locked(lambda: flask.Response(flask.stream_with_context(rows())))
        )
        app.get("/path", endpoint="path")(lambda: flask.request.path)

        def visit():
            client = app.test_client()
            return client.get("/stream").status_code, client.get("/path").text

        self.assertEqual(contextvars.Context().run(visit), (500, "/path"))

    def test_files_and_finished_responses_pass(self):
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
            self.assertIsNone(self.refusal_of(response), response)

    def test_coroutine_is_refused_only_if_its_generator_has_not_started(self):
        @self.locked
        async def view(steps):
            body = rows_async()
            for _ in range(steps):
                await anext(body, None)
            return starlette.responses.StreamingResponse(body)

        for steps in (3, 1):
            asyncio.run(view(steps))
        self.assertRaisesRegex(TypeError, "returned a stream", asyncio.run, view(0))
