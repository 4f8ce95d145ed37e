// The methods that create a socket, and give it a descriptor or take the descriptor away.
#pragma once

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "arguments.h"
#include "socket.h"

namespace {

// new Socket(): a closed socket. If it is open when the object is garbage collected, it is closed then.
napi_value Construct(napi_env env, napi_callback_info info) {
  napi_value self;
  void* environment;
  if (napi_get_cb_info(env, info, nullptr, nullptr, &self, &environment) != napi_ok) return nullptr;

  auto* socket = static_cast<Socket*>(calloc(1, sizeof(Socket)));
  if (socket == nullptr) {
    napi_throw_error(env, "ENOMEM", "out of memory");
    return nullptr;
  }
  socket->owner = static_cast<Environment*>(environment);
  socket->fd = -1;

  napi_status status = napi_wrap(
      env, self, socket,
      [](napi_env, void* data, void*) {
        Close(static_cast<Socket*>(data));
        free(data);
      },
      nullptr, nullptr);
  if (status != napi_ok) {
    free(socket);
    napi_throw_error(env, nullptr, "the socket object could not be made");
    return nullptr;
  }
  return self;
}

// open(domain, type, protocol): opens a non-blocking socket, which child processes do not inherit.
napi_value Open(napi_env env, napi_callback_info info) {
  Call call;
  int32_t domain, type, protocol;
  if (!Begin(env, info, &call) || !ToInt(env, call.arguments[0], &domain) || !ToInt(env, call.arguments[1], &type) ||
      !ToInt(env, call.arguments[2], &protocol)) {
    return nullptr;
  }

  if (call.socket->fd >= 0) return FromInt(env, -EBADF);
  int fd = ::socket(domain, type | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol);
  if (fd < 0) return FromInt(env, -errno);
  Attach(call.socket, fd);
  return FromInt(env, 0);
}

// adopt(descriptor): duplicates a descriptor that is owned elsewhere, in order to set options on it.
napi_value Adopt(napi_env env, napi_callback_info info) {
  Call call;
  int32_t descriptor;
  if (!Begin(env, info, &call) || !ToInt(env, call.arguments[0], &descriptor)) return nullptr;

  if (call.socket->fd >= 0) return FromInt(env, -EBADF);
  int fd = fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
  if (fd < 0) return FromInt(env, -errno);
  Attach(call.socket, fd);
  return FromInt(env, 0);
}

// close(): idempotent.
napi_value CloseSocket(napi_env env, napi_callback_info info) {
  Call call;
  if (!Begin(env, info, &call)) return nullptr;

  Close(call.socket);
  return nullptr;
}

// A descriptor that waits for the thread pool. `fd` is -1 once it is closed.
struct Closing {
  napi_async_work work;
  napi_deferred deferred;
  int fd;
};

// closeLater(): like close(), but on the thread pool, because closing a packet socket blocks for several milliseconds
// while the kernel synchronizes with the other CPUs. Returns a promise that never rejects.
napi_value CloseLater(napi_env env, napi_callback_info info) {
  Call call;
  if (!Begin(env, info, &call)) return nullptr;

  int fd = Release(call.socket);

  napi_value promise = nullptr, name;
  auto* closing = static_cast<Closing*>(calloc(1, sizeof(Closing)));
  if (closing != nullptr && napi_create_promise(env, &closing->deferred, &promise) == napi_ok) {
    closing->fd = fd;

    auto execute = [](napi_env, void* data) {
      auto* closing = static_cast<Closing*>(data);
      if (closing->fd >= 0) close(closing->fd);
      closing->fd = -1;
    };

    auto complete = [](napi_env env, napi_status, void* data) {
      auto* closing = static_cast<Closing*>(data);
      // The descriptor is still open if the work was cancelled, because the environment is shutting down.
      if (closing->fd >= 0) close(closing->fd);
      napi_value nothing;
      if (napi_get_undefined(env, &nothing) == napi_ok) napi_resolve_deferred(env, closing->deferred, nothing);
      napi_delete_async_work(env, closing->work);
      free(closing);
    };

    if (napi_create_string_utf8(env, "CARILLON_CLOSE", NAPI_AUTO_LENGTH, &name) == napi_ok &&
        napi_create_async_work(env, nullptr, name, execute, complete, closing, &closing->work) == napi_ok &&
        napi_queue_async_work(env, closing->work) == napi_ok) {
      return promise;
    }
  }

  // The work could not be queued, so the descriptor is closed here, which blocks.
  free(closing);
  if (fd >= 0) close(fd);
  napi_throw_error(env, nullptr, "the socket was closed, but its end cannot be waited for");
  return nullptr;
}

// detach(): returns the descriptor and transfers its ownership to the caller.
napi_value Detach(napi_env env, napi_callback_info info) {
  Call call;
  if (!Begin(env, info, &call)) return nullptr;

  int fd = Release(call.socket);
  return FromInt(env, fd < 0 ? -EBADF : fd);
}

// duplicate(): returns a duplicate of the descriptor, which the caller owns.
napi_value Duplicate(napi_env env, napi_callback_info info) {
  Call call;
  if (!Begin(env, info, &call)) return nullptr;

  return Result(env, fcntl(call.socket->fd, F_DUPFD_CLOEXEC, 0));
}

}  // namespace
