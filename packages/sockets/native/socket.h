// The native state behind a JavaScript `Socket`, and the release of its resources.
#pragma once

#include <node_api.h>
#include <unistd.h>

#include "environment.h"
#include "heartbeat-thread.h"
#include "uv.h"

namespace {

// What a receiver needs besides the payload: the address of the sender, and the TTL or hop limit.
enum ReceiveFlags { kWantName = 1, kWantHopLimit = 2 };

// A socket is closed (`fd` is -1), open, or open and polled (`poll` is set). Heartbeats run only on a polled socket.
// The struct is freed with its JavaScript object.
struct Socket {
  Environment* owner;
  // The neighbours in the owner's list of open sockets.
  Socket* previous;
  Socket* next;
  int fd;

  uv_poll_s* poll;
  // A combination of ReceiveFlags.
  int flags;
  // Whether `poll` waits until the socket is writable, instead of readable.
  bool writing;

  // Created when heartbeats first start. The thread wakes the event loop through `call`.
  HeartbeatThread* thread;
  uv_async_s* call;
  // Set while heartbeats run. Points into the typed array that `heartbeats_ref` keeps alive.
  Heartbeats* heartbeats;
  napi_ref heartbeats_ref;

  // Set while the socket is polled. `self` keeps the JavaScript object alive, so that `handler` can be called on it.
  napi_async_context context;
  napi_ref self;
  napi_ref handler;
};

// Attaches a descriptor to a closed socket and links the socket into its environment's list.
void Attach(Socket* socket, int fd) {
  socket->fd = fd;
  socket->next = socket->owner->sockets;
  if (socket->next != nullptr) socket->next->previous = socket;
  socket->owner->sockets = socket;
}

// Defined in receive.h.
int StartPolling(Socket* socket);

// Stops the heartbeats, and returns the reading of the socket to the event loop. The thread stays for the next start.
void StopHeartbeats(Socket* socket) {
  if (socket->heartbeats == nullptr) return;

  SetThreadHeartbeats(socket->thread, nullptr);
  socket->heartbeats = nullptr;
  napi_delete_reference(socket->owner->env, socket->heartbeats_ref);
  socket->heartbeats_ref = nullptr;

  StartPolling(socket);
}

// Stops polling and heartbeats. The JavaScript object may be garbage collected afterwards.
void StopPolling(Socket* socket) {
  Environment* environment = socket->owner;

  StopHeartbeats(socket);
  if (socket->thread != nullptr) StopHeartbeatThread(socket->thread);
  socket->thread = nullptr;
  CloseHandle(environment, &socket->call);

  if (socket->poll != nullptr) uv_poll_stop(socket->poll);
  CloseHandle(environment, &socket->poll);

  napi_env env = environment->env;
  if (socket->context != nullptr) napi_async_destroy(env, socket->context);
  if (socket->handler != nullptr) napi_delete_reference(env, socket->handler);
  if (socket->self != nullptr) napi_delete_reference(env, socket->self);
  socket->context = nullptr;
  socket->handler = nullptr;
  socket->self = nullptr;
}

// Detaches the descriptor from the socket and transfers its ownership to the caller. Returns -1 if there is none.
int Release(Socket* socket) {
  int fd = socket->fd;
  // A socket that is not open may outlive its environment.
  if (fd < 0) return -1;

  StopPolling(socket);
  socket->fd = -1;

  if (socket->previous != nullptr) socket->previous->next = socket->next;
  else socket->owner->sockets = socket->next;
  if (socket->next != nullptr) socket->next->previous = socket->previous;
  socket->previous = nullptr;
  socket->next = nullptr;
  return fd;
}

void Close(Socket* socket) {
  int fd = Release(socket);
  if (fd >= 0) close(fd);
}

// Runs when the environment ends. A worker may end with open sockets, whose descriptors would otherwise leak.
void CleanUp(napi_async_cleanup_hook_handle, void* data) {
  auto* environment = static_cast<Environment*>(data);
  while (environment->sockets != nullptr) Close(environment->sockets);
  napi_delete_reference(environment->env, environment->arena);
  napi_delete_reference(environment->env, environment->socket_class);

  environment->ending = true;
  FreeIfClosed(environment);
}

}  // namespace
