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

// Runs on the event loop when the heartbeat thread hands over the socket or has stopped the heartbeats.
void OnHandover(uv_async_s* call) {
  auto* socket = static_cast<Socket*>(uv_handle_get_data(reinterpret_cast<uv_handle_s*>(call)));
  if (socket->heartbeats == nullptr) return;
  napi_env env = socket->owner->env;
  napi_handle_scope scope;
  if (napi_open_handle_scope(env, &scope) != napi_ok) return;
  napi_value self;
  if (napi_get_reference_value(env, socket->self, &self) == napi_ok) {
    if (HasStopped(socket->thread)) {
      StopHeartbeats(socket);
      // A count of 0 signals the end of the heartbeats, since real batches are never empty.
      Deliver(socket, 0);
    } else {
      ReadBatches(socket);
    }
  }
  napi_close_handle_scope(env, scope);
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
  if (socket->thread == nullptr) {
    auto* handle = static_cast<uv_async_s*>(calloc(1, uv_handle_size(kUvAsync)));
    if (handle == nullptr || uv_async_init(socket->owner->loop, handle, OnHandover) != 0) {
      free(handle);
      return FromInt(env, -ENOMEM);
    }
    uv_handle_set_data(reinterpret_cast<uv_handle_s*>(handle), socket);
    socket->thread = StartHeartbeatThread(socket->fd, handle);
    socket->call = handle;
    if (socket->thread == nullptr) {
      CloseHandle(socket->owner, &socket->call);
      return FromInt(env, -EAGAIN);
    }
  }
  if (napi_create_reference(env, call.arguments[0], 1, &socket->heartbeats_ref) != napi_ok) return FromInt(env, -ENOMEM);
  uv_poll_stop(socket->poll);
  socket->heartbeats = heartbeats;
  SetThreadHeartbeats(socket->thread, heartbeats);
  return FromInt(env, 0);
}

}  // namespace
