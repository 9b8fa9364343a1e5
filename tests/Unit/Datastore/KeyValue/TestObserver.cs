// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Ports;

namespace Raft.KeyValue.Tests;

internal sealed class TestObserver(Action? onWork = null, Action<int>? onPart = null) : IReadObserver
{
    public void OnWork() => onWork?.Invoke();

    public void OnPart(int bytes) => onPart?.Invoke(bytes);
}
