// The state of the addon in one Node.js environment: the main thread or a worker.
//
// All sockets of an environment receive into one shared arena of slots, which is safe because each batch is consumed
// before the next is read. JavaScript is called once per batch with the number of filled slots. Lengths, sender
// addresses and hop limits are in parallel arrays.
#pragma once

#include <node_api.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "heartbeat-thread.h"
#include "uv.h"

namespace {

// The maximum number of datagrams in a batch.
constexpr unsigned kSlots = 64;
constexpr size_t kMaxDatagram = 65536;
// Not a power of two: slots a power of two apart would compete for the same cache lines.
constexpr size_t kSlotSize = kMaxDatagram + 192;
// Room for the ancillary data of one datagram, which is at most its hop limit.
constexpr size_t kControlSize = 64;

struct Socket;

// Outlives its JavaScript environment until libuv has closed the last handle: see FreeIfClosed.
struct Environment {
  napi_env env;
  uv_loop_s* loop;
  napi_async_cleanup_hook_handle cleanup;
  napi_ref arena;
  napi_ref socket_class;

  // The head of the list of open sockets, which are closed when the environment ends.
  Socket* sockets;
  // The number of libuv handles whose close callback has not run yet.
  size_t closing;
  bool ending;

  // The arrays of the arena, with one entry for each slot. `arena` keeps their memory alive.
  uint8_t* data;
  uint8_t* names;
  int32_t* lengths;
  int32_t* hop_limits;

  // The arguments of recvmmsg, which point into the arena.
  mmsghdr messages[kSlots];
  iovec vectors[kSlots];
  alignas(cmsghdr) uint8_t control[kSlots][kControlSize];
};

// Frees an environment that has ended, once no close callback refers to it. Node waits for that before it exits.
void FreeIfClosed(Environment* environment) {
  if (!environment->ending || environment->closing != 0) return;

  napi_remove_async_cleanup_hook(environment->cleanup);
  free(environment);
}

// Closes a libuv handle and frees it in the close callback.
template <typename Handle>
void CloseHandle(Environment* environment, Handle** place) {
  auto* handle = reinterpret_cast<uv_handle_s*>(*place);
  *place = nullptr;
  if (handle == nullptr) return;

  uv_handle_set_data(handle, environment);
  environment->closing++;
  uv_close(handle, [](uv_handle_s* closed) {
    auto* owner = static_cast<Environment*>(uv_handle_get_data(closed));
    free(closed);
    owner->closing--;
    FreeIfClosed(owner);
  });
}

// Allocates the arena, and sets the properties of the object `arena`, which is `Arena` in src/native.ts.
bool MakeArena(napi_env env, Environment* environment, napi_value arena) {
  napi_value buffer, view, number;
  void* memory;
  const struct {
    const char* name;
    napi_typedarray_type type;
    size_t bytes;
    size_t count;
    void** where;
  } arrays[] = {
      {"data", napi_uint8_array, kSlots * kSlotSize, kSlots * kSlotSize, reinterpret_cast<void**>(&environment->data)},
      {"names", napi_uint8_array, kSlots * kNameSize, kSlots * kNameSize, reinterpret_cast<void**>(&environment->names)},
      {"lengths", napi_int32_array, kSlots * 4, kSlots, reinterpret_cast<void**>(&environment->lengths)},
      {"hopLimits", napi_int32_array, kSlots * 4, kSlots, reinterpret_cast<void**>(&environment->hop_limits)},
  };
  for (const auto& array : arrays) {
    if (napi_create_arraybuffer(env, array.bytes, &memory, &buffer) != napi_ok ||
        napi_create_typedarray(env, array.type, array.count, buffer, 0, &view) != napi_ok ||
        napi_set_named_property(env, arena, array.name, view) != napi_ok) {
      return false;
    }
    *array.where = memory;
  }

  const struct {
    const char* name;
    size_t value;
  } numbers[] = {{"slots", kSlots}, {"slotSize", kSlotSize}, {"nameSize", kNameSize}};
  for (const auto& entry : numbers) {
    if (napi_create_uint32(env, static_cast<uint32_t>(entry.value), &number) != napi_ok ||
        napi_set_named_property(env, arena, entry.name, number) != napi_ok) {
      return false;
    }
  }

  for (unsigned i = 0; i < kSlots; i++) {
    environment->vectors[i].iov_base = environment->data + i * kSlotSize;
    environment->vectors[i].iov_len = kMaxDatagram;
    environment->messages[i].msg_hdr.msg_iov = &environment->vectors[i];
    environment->messages[i].msg_hdr.msg_iovlen = 1;
  }

  // The addon keeps pointers into the arrays, so JavaScript must not replace them and let them be collected.
  return napi_object_freeze(env, arena) == napi_ok;
}

}  // namespace
