// SPDX-License-Identifier: Apache-2.0

using Raft.Node.Ports;

namespace Raft.Node.Tests.Fakes;

internal sealed class FakeCaller : ICaller
{
    public bool HasLeft { get; set; }
}
