// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Ports;

namespace Raft.KeyValue.Reading;

/// <summary>Observes a scan that builds no response.</summary>
internal sealed class WorkObserver(Action onWork) : IReadObserver
{
    public void OnWork() => onWork();

    public void OnPart(int bytes)
    {
    }
}
