// Starts and stops the heartbeats of a socket from the event loop. heartbeat-thread.h describes the handover.
#pragma once

#include <errno.h>
#include <stdlib.h>

#include "arguments.h"
#include "heartbeat-thread.h"
#include "receive.h"
#include "socket.h"
#include "uv.h"

namespace {

void TakeOverFromThread(Socket* socket) {
  if (!HasStopped(socket->thread)) {
    ReadBatches(socket);
    return;
  }

  StopHeartbeats(socket);
  // A count of 0 signals the end of the heartbeats, since real batches are never empty.
  Deliver(socket, 0);
}

// Runs on the event loop when the heartbeat thread hands over the socket or has stopped the heartbeats.
void OnHandover(uv_async_s* call) {
  auto* socket = static_cast<Socket*>(uv_handle_get_data(reinterpret_cast<uv_handle_s*>(call)));
  // JavaScript may have stopped the heartbeats since the thread sent this wake-up.
  if (socket->heartbeats == nullptr) return;

  napi_env env = socket->owner->env;
  napi_handle_scope scope;
  if (napi_open_handle_scope(env, &scope) != napi_ok) return;

  // This handle keeps the object, and so `socket`, alive even if the handler closes the socket.
  napi_value self;
  if (napi_get_reference_value(env, socket->self, &self) == napi_ok) TakeOverFromThread(socket);
  napi_close_handle_scope(env, scope);
}

// Starts the thread of a socket, unless it runs already. Returns 0 or a negative errno.
int EnsureThread(Socket* socket) {
  if (socket->thread != nullptr) return 0;

  auto* handle = static_cast<uv_async_s*>(calloc(1, uv_handle_size(kUvAsync)));
  if (handle == nullptr) return -ENOMEM;
  int error = uv_async_init(socket->owner->loop, handle, OnHandover);
  if (error != 0) {
    free(handle);
    return -ENOMEM;
  }
  uv_handle_set_data(reinterpret_cast<uv_handle_s*>(handle), socket);

  socket->thread = StartHeartbeatThread(socket->fd, handle);
  socket->call = handle;
  if (socket->thread != nullptr) return 0;

  // libuv knows the handle by now, so only its close callback may free it.
  CloseHandle(socket->owner, &socket->call);
  return -EAGAIN;
}

// heartbeats(memory): starts the heartbeats described by `memory`, or stops them if it is empty. The socket must be
// receiving with kWantName. If the heartbeats end on their own, the `receive` handler is called with 0.
napi_value SetHeartbeats(napi_env env, napi_callback_info info) {
  Call call;
  Bytes memory;
  if (!Begin(env, info, &call) || !ToBytes(env, call.arguments[0], &memory)) return nullptr;

  Socket* socket = call.socket;
  StopHeartbeats(socket);
  if (memory.length == 0) return FromInt(env, 0);

  auto* heartbeats = reinterpret_cast<Heartbeats*>(memory.data);
  if (!IsValid(heartbeats, memory.length)) return FromInt(env, -EINVAL);
  if (socket->poll == nullptr || socket->writing || (socket->flags & kWantName) == 0) return FromInt(env, -EBADF);

  int error = EnsureThread(socket);
  if (error < 0) return FromInt(env, error);

  // The thread works in the memory of the typed array, so the array must not be collected.
  if (napi_create_reference(env, call.arguments[0], 1, &socket->heartbeats_ref) != napi_ok) return FromInt(env, -ENOMEM);

  // From now on the thread polls the socket, and wakes the event loop through OnHandover.
  uv_poll_stop(socket->poll);
  socket->heartbeats = heartbeats;
  SetThreadHeartbeats(socket->thread, heartbeats);
  return FromInt(env, 0);
}

}  // namespace
