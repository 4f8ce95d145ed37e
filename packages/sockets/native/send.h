// The methods that send one message. None of them waits for room in the send buffer.
#pragma once

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "arguments.h"

namespace {

// send(bytes): sends to the bound interface or the connected peer.
napi_value Send(napi_env env, napi_callback_info info) {
  Call call;
  Bytes bytes;
  if (!Begin(env, info, &call) || !ToBytes(env, call.arguments[0], &bytes)) return nullptr;

  return Result(env, send(call.socket->fd, bytes.data, bytes.length, MSG_DONTWAIT | MSG_NOSIGNAL));
}

// A message on its way to the kernel. It has a descriptor of its own, because the socket may be closed meanwhile.
struct Sending {
  napi_async_work work;
  napi_deferred deferred;
  int fd;
  int result;
  size_t length;
  uint8_t data[];
};

// sendLater(bytes): as send, but on the thread pool. Resolves to the length, or to a negative errno.
napi_value SendLater(napi_env env, napi_callback_info info) {
  Call call;
  Bytes bytes;
  if (!Begin(env, info, &call) || !ToBytes(env, call.arguments[0], &bytes)) return nullptr;

  napi_value promise = nullptr, name;
  auto* sending = static_cast<Sending*>(calloc(1, sizeof(Sending) + bytes.length));
  if (sending != nullptr && napi_create_promise(env, &sending->deferred, &promise) == napi_ok) {
    // The bytes are copied, because JavaScript may reuse its array at once.
    if (bytes.length > 0) memcpy(sending->data, bytes.data, bytes.length);
    sending->length = bytes.length;
    sending->fd = fcntl(call.socket->fd, F_DUPFD_CLOEXEC, 0);
    // `execute` replaces ECANCELED, unless the environment ends before it runs.
    sending->result = sending->fd < 0 ? -errno : -ECANCELED;

    auto execute = [](napi_env, void* data) {
      auto* sending = static_cast<Sending*>(data);
      if (sending->fd < 0) return;
      ssize_t sent = send(sending->fd, sending->data, sending->length, MSG_DONTWAIT | MSG_NOSIGNAL);
      sending->result = sent < 0 ? -errno : static_cast<int>(sent);
      close(sending->fd);
      sending->fd = -1;
    };

    auto complete = [](napi_env env, napi_status, void* data) {
      auto* sending = static_cast<Sending*>(data);
      if (sending->fd >= 0) close(sending->fd);
      napi_value result;
      if (napi_create_int32(env, sending->result, &result) == napi_ok) napi_resolve_deferred(env, sending->deferred, result);
      napi_delete_async_work(env, sending->work);
      free(sending);
    };

    if (napi_create_string_utf8(env, "CARILLON_SEND", NAPI_AUTO_LENGTH, &name) == napi_ok &&
        napi_create_async_work(env, nullptr, name, execute, complete, sending, &sending->work) == napi_ok &&
        napi_queue_async_work(env, sending->work) == napi_ok) {
      return promise;
    }
    if (sending->fd >= 0) close(sending->fd);
  }

  free(sending);
  napi_throw_error(env, nullptr, "the message cannot be queued");
  return nullptr;
}

// sendTo(bytes, name)
napi_value SendTo(napi_env env, napi_callback_info info) {
  Call call;
  Bytes bytes, name;
  if (!Begin(env, info, &call) || !ToBytes(env, call.arguments[0], &bytes) || !ToBytes(env, call.arguments[1], &name)) {
    return nullptr;
  }

  auto* address = reinterpret_cast<const sockaddr*>(name.data);
  return Result(env, sendto(call.socket->fd, bytes.data, bytes.length, MSG_DONTWAIT | MSG_NOSIGNAL, address,
                            static_cast<socklen_t>(name.length)));
}

}  // namespace
