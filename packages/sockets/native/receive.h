// Polls a socket on the event loop, and passes the datagrams to JavaScript in batches.
#pragma once

#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "arguments.h"
#include "heartbeat-thread.h"
#include "socket.h"
#include "uv.h"

namespace {

// Maximum number of consecutive batches before yielding to the event loop.
constexpr int kRounds = 16;

// Calls the JavaScript handler with `value`. Returns false if the handler closed the socket or stopped polling.
bool Deliver(Socket* socket, int32_t value) {
  napi_env env = socket->owner->env;
  uv_poll_s* poll = socket->poll;
  napi_value self, handler, argument, result;
  if (napi_get_reference_value(env, socket->self, &self) != napi_ok ||
      napi_get_reference_value(env, socket->handler, &handler) != napi_ok ||
      napi_create_int32(env, value, &argument) != napi_ok) {
    return false;
  }

  // Runs microtasks and nextTick callbacks as well once the handler returns.
  napi_make_callback(env, socket->context, self, handler, 1, &argument, &result);

  // No JavaScript caller could catch an exception of the handler, so it becomes an uncaught exception.
  bool pending = false;
  napi_is_exception_pending(env, &pending);
  if (pending) {
    napi_value error;
    if (napi_get_and_clear_last_exception(env, &error) == napi_ok) napi_fatal_exception(env, error);
  }

  // A different `poll` means that the handler has installed another handler.
  return socket->fd >= 0 && socket->poll != nullptr && socket->poll == poll;
}

// The TTL or hop limit of a datagram, or -1 if the kernel has not reported it.
int32_t HopLimitOf(msghdr* message) {
  for (cmsghdr* c = CMSG_FIRSTHDR(message); c != nullptr; c = CMSG_NXTHDR(message, c)) {
    bool v4 = c->cmsg_level == IPPROTO_IP && c->cmsg_type == IP_TTL;
    bool v6 = c->cmsg_level == IPPROTO_IPV6 && c->cmsg_type == IPV6_HOPLIMIT;
    if (!v4 && !v6) continue;
    int value;
    memcpy(&value, CMSG_DATA(c), sizeof value);
    return value;
  }
  return -1;
}

// Reads one batch into the arena. Returns the number of datagrams, or a negative errno.
int ReadBatch(Socket* socket) {
  Environment* environment = socket->owner;
  bool want_name = (socket->flags & kWantName) != 0;
  bool want_control = (socket->flags & kWantHopLimit) != 0;

  // The headers are set for each batch, because all sockets share them and the kernel overwrites their lengths.
  for (unsigned i = 0; i < kSlots; i++) {
    msghdr* header = &environment->messages[i].msg_hdr;
    header->msg_name = want_name ? environment->names + i * kNameSize : nullptr;
    header->msg_namelen = want_name ? kNameSize : 0;
    header->msg_control = want_control ? environment->control[i] : nullptr;
    header->msg_controllen = want_control ? kControlSize : 0;
  }

  int count;
  do {
    count = recvmmsg(socket->fd, environment->messages, kSlots, MSG_DONTWAIT, nullptr);
  } while (count < 0 && errno == EINTR);
  if (count < 0) return -errno;

  for (int i = 0; i < count; i++) {
    mmsghdr* message = &environment->messages[i];
    // A truncated datagram gets the length -1, which makes JavaScript skip its slot.
    bool whole = (message->msg_hdr.msg_flags & MSG_TRUNC) == 0;
    environment->lengths[i] = whole ? static_cast<int32_t>(message->msg_len) : -1;
    if (want_control) environment->hop_limits[i] = HopLimitOf(&message->msg_hdr);
  }
  return count;
}

// Counts the heartbeats in a batch and marks their slots as empty. Returns whether other datagrams remain.
bool TakeHeartbeats(Socket* socket, int count) {
  Environment* environment = socket->owner;
  Locked locked(socket->thread);
  bool has_other = false;
  double now = MonotonicMs();

  for (int i = 0; i < count; i++) {
    const uint8_t* name = environment->names + i * kNameSize;
    const uint8_t* data = environment->data + i * kSlotSize;
    bool counted = CountHeartbeat(socket->heartbeats, name, data, environment->lengths[i], now);
    if (counted) environment->lengths[i] = -1;
    else has_other = true;
  }
  return has_other;
}

// Drains the socket, up to kRounds batches.
void ReadBatches(Socket* socket) {
  for (int round = 0; round < kRounds; round++) {
    int count = ReadBatch(socket);
    // A partial batch means that the socket is drained. Later datagrams cause a new wake-up.
    bool drained = count != static_cast<int>(kSlots);

    // JavaScript gets errors and datagrams, except for a batch that has only heartbeats.
    bool needs_handler = count != 0 && count != -EAGAIN;
    if (count > 0 && socket->heartbeats != nullptr) needs_handler = TakeHeartbeats(socket, count);

    // The thread gets the socket back before the handler runs, so that it counts heartbeats while JavaScript is busy.
    if (drained && socket->heartbeats != nullptr) HandBackToThread(socket->thread, MonotonicMs());

    bool polled = true;
    if (needs_handler) polled = Deliver(socket, count);
    if (drained || !polled) return;
  }

  // Datagrams remain. While heartbeats run, libuv does not poll the socket, so the next turn must be requested.
  if (socket->heartbeats != nullptr) uv_async_send(socket->call);
}

// Passes the pending error of a socket to the handler. Returns whether the socket is polled again.
bool DeliverError(Socket* socket) {
  // libuv stops the handle on POLLERR. Reading SO_ERROR clears the error.
  int error = 0;
  socklen_t length = sizeof error;
  getsockopt(socket->fd, SOL_SOCKET, SO_ERROR, &error, &length);

  bool polled = Deliver(socket, error == 0 ? -EIO : -error);
  // If there was no error to clear, polling stays stopped, because POLLERR would repeat forever.
  if (!polled || error == 0) return false;

  StartPolling(socket);
  return true;
}

// Handles a socket that has become ready, or has failed if `status` is negative.
void HandleReady(Socket* socket, int status) {
  // A socket stays writable, so the handler of `writable` is called only once.
  if (socket->writing) {
    uv_poll_stop(socket->poll);
    Deliver(socket, 0);
    return;
  }

  bool polled = true;
  if (status < 0) polled = DeliverError(socket);
  if (polled) ReadBatches(socket);
}

void OnPoll(uv_poll_s* handle, int status, int) {
  auto* socket = static_cast<Socket*>(uv_handle_get_data(reinterpret_cast<uv_handle_s*>(handle)));
  napi_env env = socket->owner->env;
  napi_handle_scope scope;
  if (napi_open_handle_scope(env, &scope) != napi_ok) return;

  // This handle keeps the object, and so `socket`, alive even if the handler closes the socket.
  napi_value self;
  if (napi_get_reference_value(env, socket->self, &self) == napi_ok) HandleReady(socket, status);
  napi_close_handle_scope(env, scope);
}

int StartPolling(Socket* socket) {
  return uv_poll_start(socket->poll, socket->writing ? kUvWritable : kUvReadable, OnPoll);
}

// Starts to poll a socket for `handler`, which replaces any earlier handler and ends the heartbeats.
napi_value Wait(napi_env env, Call* call, napi_value handler, int flags, bool writing) {
  Socket* socket = call->socket;
  if (socket->fd < 0) return FromInt(env, -EBADF);
  StopPolling(socket);

  auto* poll = static_cast<uv_poll_s*>(calloc(1, uv_handle_size(kUvPoll)));
  if (poll == nullptr) return FromInt(env, -ENOMEM);
  int error = uv_poll_init(socket->owner->loop, poll, socket->fd);
  if (error < 0) {
    free(poll);
    return FromInt(env, error);
  }

  uv_handle_set_data(reinterpret_cast<uv_handle_s*>(poll), socket);
  socket->poll = poll;
  socket->flags = flags;
  socket->writing = writing;

  napi_value name;
  if (napi_create_string_utf8(env, "CARILLON_SOCKET", NAPI_AUTO_LENGTH, &name) != napi_ok ||
      napi_async_init(env, call->self, name, &socket->context) != napi_ok ||
      napi_create_reference(env, call->self, 1, &socket->self) != napi_ok ||
      napi_create_reference(env, handler, 1, &socket->handler) != napi_ok) {
    StopPolling(socket);
    return FromInt(env, -ENOMEM);
  }

  error = StartPolling(socket);
  if (error < 0) StopPolling(socket);
  return FromInt(env, error);
}

// receive(flags, handler): calls handler(count) for each batch and handler(-errno) for each error.
napi_value Receive(napi_env env, napi_callback_info info) {
  Call call;
  int32_t flags;
  if (!Begin(env, info, &call) || !ToInt(env, call.arguments[0], &flags)) return nullptr;

  return Wait(env, &call, call.arguments[1], flags, false);
}

// writable(handler): calls handler(0) once, when the socket can be written to or has failed.
napi_value Writable(napi_env env, napi_callback_info info) {
  Call call;
  if (!Begin(env, info, &call)) return nullptr;

  return Wait(env, &call, call.arguments[0], 0, true);
}

}  // namespace
